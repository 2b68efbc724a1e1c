#!/bin/sh
# Saves a snapshot, restores it into a temporary server, and only then deletes old backups.
#
# It runs in the official Consul image, with the variables SET, KEEP, and those of the consul
# command. The termination message lists all backups, so that readers need no access to the
# volume. Kubernetes keeps its last 4096 bytes.
set -eu
umask 077
cd /backups

# Some clusters give each Pod a proxy, which cannot reach the servers.
unset http_proxy https_proxy no_proxy HTTP_PROXY HTTPS_PROXY NO_PROXY

# report RESULT: writes the termination message.
report() {
  {
    for file in "$SET"-*.snap; do
      [ ! -f "$file" ] || echo "${file#"$SET-"} $(wc -c <"$file")"
      [ ! -e "$file.keep" ] || echo "before a loss: ${file#"$SET-"}"
    done
    printf '%s' "$1" | tr '\n' ' ' | cut -c 1-800
  } >/dev/termination-log
}

fail() {
  printf '%s\n' "$1" >&2
  report "failed: $1"
  exit 1
}

# position FILE: prints the Raft index and the term of a snapshot. It fails if the file cannot be read.
position() {
  consul snapshot inspect "$1" | grep -m 2 -E '^ *(Index|Term) ' | tr -dc '0-9\n' | tr '\n' ' ' | grep -E '^[0-9]+ [0-9]+ $'
}

# servers FILE: prints the IDs of the servers that a snapshot lists.
servers() {
  gzip -dc "$1" 2>/dev/null | head -c 65536 | tr -d '\0' | grep -m 1 '"Configuration"' |
    grep -oE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' || true
}

# has_new_servers OLD NEW: tests whether two snapshots have no server in common.
has_new_servers() {
  old_servers=$(servers "$1")
  [ -n "$old_servers" ] && ! servers "$2" | grep -qF "$old_servers"
}

# domain FILE: prints the trust domain of a snapshot, which each new cluster with a service mesh chooses.
domain() {
  gzip -dc "$1" 2>/dev/null | tr -cs '0-9a-zA-Z-' '\n' | grep -A 1 -x ExternalTrustDomain | tail -n 1
}

# has_new_domain OLD NEW: tests whether other servers have chosen another trust domain. Only then does it read all data.
has_new_domain() {
  [ "$(servers "$1" | sort)" != "$(servers "$2" | sort)" ] || return 1
  old_domain=$(domain "$1")
  [ -n "$old_domain" ] && [ "$old_domain" != "$(domain "$2")" ]
}

# mark OLD NEW: marks a backup if the servers started empty before the next one. Otherwise, the index
# and the term never fall, and the leader of a term is in each of its snapshots. It fails if it
# cannot compare the files.
mark() {
  old=$(position "$1") && new=$(position "$2") || return 1
  # shellcheck disable=SC2086
  set -- "$1" "$2" $old $new
  if [ "$5" -lt "$3" ] || [ "$6" -lt "$4" ] || { [ "$6" -eq "$4" ] && has_new_servers "$1" "$2"; } ||
    has_new_domain "$1" "$2"; then
    touch "$1.keep"
  fi
}

# replace OLD NEW: deletes an old backup. The last one from before a loss stays, because the later
# ones do not replace it.
replace() {
  if [ ! -e "$1.keep" ] && mark "$1" "$2" && [ ! -e "$1.keep" ]; then rm "$1"; fi
}

delete_old_backups() {
  set -- "$SET"-*Z.snap
  while [ "$#" -gt "$KEEP" ]; do
    replace "$1" "$2"
    shift
  done
}

# restore FILE: restores a snapshot into a new server that only this Pod can reach. Its leader
# accepts a snapshot when it has registered itself.
restore() {
  unset CONSUL_CACERT CONSUL_HTTP_TOKEN_FILE CONSUL_TLS_SERVER_NAME
  export CONSUL_HTTP_ADDR=http://127.0.0.1:8500

  # The server must contact nothing that the snapshot names. With the mesh, it would replace the
  # signing certificate of the real servers in Vault. With peering, which Consul knows from 1.13,
  # it would connect to their peers. The closed proxy stops other requests.
  export HTTP_PROXY=http://127.0.0.1:9 HTTPS_PROXY=http://127.0.0.1:9
  peering='peering { enabled = false }'
  if consul version | grep -Eq '^Consul v?1\.([0-9]|1[0-2])\.'; then peering=; fi
  consul agent -server -bootstrap -data-dir=/tmp/server -bind=127.0.0.1 -client=127.0.0.1 \
    -hcl='connect { enabled = false }' ${peering:+"-hcl=$peering"} \
    -hcl='performance { raft_multiplier = 1 }' >/tmp/server.log 2>&1 &
  attempts=60
  until consul catalog nodes 2>/dev/null | grep -qF 127.0.0.1; do
    attempts=$((attempts - 1))
    [ "$attempts" -gt 0 ] || return 1
    sleep 1
  done
  consul snapshot restore "$1" && consul catalog services
}

# ask ADDRESS PATH: sends a request to one server. Its certificate has the name localhost.
ask() {
  port=${CONSUL_HTTP_ADDR##*:}
  echo "X-Consul-Token: $(cat "${CONSUL_HTTP_TOKEN_FILE:-/dev/null}")" |
    curl -fsS -m 300 -H @- ${CONSUL_CACERT:+--cacert "$CONSUL_CACERT"} --connect-to "::$1:$port" \
      "${CONSUL_HTTP_ADDR%%:*}://localhost:$port/v1/$2"
}

# list_entries ADDRESS: prints the index of each config entry that a server can drop, with its kind and name.
list_entries() {
  for kind in service-intentions service-defaults service-resolver service-router service-splitter proxy-defaults \
    ingress-gateway terminating-gateway; do
    ask "$1" "config/$kind?stale" >/tmp/entries || return 1
    grep -oE "\"Kind\":\"$kind\",\"Name\":\"[^\"]*\"(,\"(Partition|Namespace)\":\"[^\"]*\")*|\"ModifyIndex\":[0-9]+" /tmp/entries |
      awk '/^"Kind"/ { entry = $0; next } { print substr($0, 15), entry }'
  done
}

# find_complete_server: prints a server that has the newest version of each config entry, "leader" if the leader will
# do, or "none". Consul 1.22 and later can drop such entries at their start.
find_complete_server() {
  if consul version | grep -Eq '^Consul v?1\.([0-9]|1[0-9]|2[01])\.'; then echo leader && return; fi
  service=${CONSUL_HTTP_ADDR#*//}
  addresses=$(getent ahosts "${service%:*}" | awk '{ print ($1 ~ /:/ ? "[" $1 "]" : $1) }' | sort -u)
  mkdir -p /tmp/servers
  rm -f /tmp/servers/*
  leader=""
  for address in $addresses; do
    if ask "$address" agent/self | grep -q '"leader":"true"'; then leader=$address; fi
  done

  # The leader comes last, so that it has each write that the others have shown.
  for address in $(echo "$addresses" | grep -vxF "$leader") $leader; do
    # A server that is cut off from the leader still has the entries that were deleted since.
    ask "$address" status/leader | grep -q : || continue
    list_entries "$address" >"/tmp/servers/$address" || rm "/tmp/servers/$address"
  done
  cat /tmp/servers/* | sort -n | awk '{ entry = $0; sub(/^[0-9]+ /, "", entry); newest[entry] = $0 }
    END { for (entry in newest) print newest[entry] }' | sort >/tmp/newest
  if [ ! -f "/tmp/servers/$leader" ] || sort "/tmp/servers/$leader" | cmp -s - /tmp/newest; then echo leader && return; fi
  for address in $addresses; do
    if [ -f "/tmp/servers/$address" ] && sort "/tmp/servers/$address" | cmp -s - /tmp/newest; then echo "$address" && return; fi
  done
  echo none
}

# save FILE: saves a snapshot of the server in $source.
save() {
  case $source in
    leader | none) consul snapshot save "$1" ;;
    *) consul snapshot save -stale -http-addr="${CONSUL_HTTP_ADDR%%:*}://$source:${CONSUL_HTTP_ADDR##*:}" "$1" ;;
  esac
}

report "failed: The run was interrupted"

# Kubernetes omits the file if the Secret does not exist, because the set has no ACLs.
[ -s "${CONSUL_HTTP_TOKEN_FILE-}" ] || unset CONSUL_HTTP_TOKEN_FILE

# A run that was started by hand can overlap with a scheduled one.
if command -v flock >/dev/null; then
  exec 9>.lock
  flock 9
fi

# Later uploads do not make up for the backups of a time without a destination.
[ -n "${UPLOADS-}" ] || rm -f .destination

# Frees space on a full volume if the number was reduced.
delete_old_backups

# Old versions of Consul let everybody read the file, so it is written to a folder of its owner.
rm -rf .new
mkdir .new

# An election takes seconds. After the servers have restarted, Raft refuses snapshots until the
# next write. To delete a key that does not exist is such a write, and changes nothing.
attempts=12
until
  consul kv delete consulpets/none >/dev/null 2>&1
  source=$(find_complete_server 2>/dev/null) || source=leader

  # Clients that write can make all servers look incomplete for a moment.
  [ "$source" != none ] || source=$(sleep 3 && find_complete_server 2>/dev/null) || source=leader
  output=$(save .new/snapshot 2>&1)
do
  attempts=$((attempts - 1))
  [ "$attempts" -gt 0 ] || fail "Cannot save a snapshot: $output"
  for file in "$SET"-*.untested.snap; do
    case $output in *.new/snapshot*"no space left"*) [ -e "$file.keep" ] || rm -f "$file" ;; esac
  done
  sleep 10
done
chmod 600 .new/snapshot
name="$SET-$(date -u +%Y%m%dT%H%M%SZ)"
for file in "$SET"-*.untested.snap; do
  [ ! -f "$file" ] || replace "$file" .new/snapshot
done
newest=$(printf '%s\n' "$SET"-*Z.snap | tail -n 1)
[ ! -f "$newest" ] || mark "$newest" .new/snapshot || true
mv .new/snapshot "$name.untested.snap"
[ "$source" != none ] ||
  fail "The backup is saved, but incomplete: each server lacks config entries that another one has. Run Test-ConsulPetSet"
output=$(restore "$name.untested.snap" 2>&1) ||
  fail "Cannot restore the snapshot into a temporary server: $output $(grep -m 1 panic: /tmp/server.log || tail -n 1 /tmp/server.log)"
mv "$name.untested.snap" "$name.snap"
sync
delete_old_backups
report "done"
