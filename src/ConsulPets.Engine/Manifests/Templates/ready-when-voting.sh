#!/bin/sh
# The readiness probe of a server that is ready when it votes. ReadinessProbe.cs replaces the words between @ signs.
# All lines except the comments are in the Pod template, so a change to them needs new Pods.

# The recovery token works without a leader, before the first token exists, and after a restore. The shell's own echo passes it to curl, so neither
# a process list nor an Event shows it.
# shellcheck disable=SC2034 # The request uses it.
RECOVERY=$(sed -nE 's/.*"agent_(master|recovery)" *: *"([^"]+)".*/\2/p' @TOKEN_FILES@ 2>/dev/null)
reply=$(@REQUEST@)

# The entry of this server in the Raft configuration. The address must match too, because the volume can have an old configuration.
vote=$(printf %s "$reply" | sed -nE 's/.*"NodeID":"([^"]*)".*"RPCAdvertiseAddr":"tcp:..([^"]*)".*/@VOTE@ ID:\1 Address:\2}/p')

# These servers are ready without that entry:
# - One that cannot report it, for example without a token. The text in $vote is then empty. Otherwise, all Pods would leave their Service.
# - The leader, which keeps its old address in a set of one or two.
# - Read replicas and servers in redundancy zones (Consul Enterprise), which can be meant not to vote. Zones require node_meta.
case $reply in
  '' | '""'* | [!\"]*) echo 'no leader is known'; exit 1 ;;
  *"$vote"* | *'"state":"Leader"'* | *'"ReadReplica":true'* | *'"NonVotingServer":true'* | *'"NodeMeta":{"'*+ent*) ;;
  *) echo 'the server does not vote'; exit 1 ;;
esac
