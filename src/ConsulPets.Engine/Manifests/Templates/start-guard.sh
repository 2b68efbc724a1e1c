#!/bin/sh
# The start guard of ConsulPets. This file comes before the real consul in PATH.
# Consul 1.22 and later drop writes during their start unless an agent at CONSUL_HTTP_ADDR reports a bind address.
# So an empty client agent answers on a private socket until the server has started.
IFS=:
for place in $PATH; do
  consul=$place/consul
  [ "$consul" != "$0" ] && [ -x "$consul" ] && break
done
unset IFS
folder=/dev/shm/consulpets-guard
socket=unix://$folder/api

# Scripts of checks and watches inherit the server's variables, but need the original values.
if [ "$CONSUL_HTTP_ADDR" = $socket ]; then
  export CONSUL_HTTP_ADDR="$ORIGINAL_HTTP_ADDR" CONSUL_HTTP_SSL="$ORIGINAL_HTTP_SSL"
fi
[ "$1" = agent ] || exec "$consul" "$@"

# The guard could not signal process 1.
read -r server _ < /proc/self/stat
[ "$server" = 1 ] && command -v dumb-init > /dev/null && exec dumb-init "$0" "$@"

# Go does not know the container's memory limit. Without a limit, the file has "max" or 19 digits.
limit=$(grep -hsxE '[0-9]{1,15}' /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes)
if [ -n "$limit" ] && [ -z "$GOMEMLIMIT" ]; then
  export GOMEMLIMIT=$((limit * 8 / 10))
fi

# The agent must report the same IP family as the server.
bind=$({ grep -hos 'bind_addr[": =]*[^"]*' /consul/config/* /consul/extra-config/*; echo "$*" | grep -o ' -bind[= ][^ ]*'; } | tail -n 1)
case $bind in *:*:*) bind=::1 ;; *) bind=127.0.0.1 ;; esac

settings() {
  echo "$*"
  for path in $(echo "$*" | grep -oE 'config-(dir|file)[= ][^ ]+' | grep -oE '[^= ]+$'); do
    for file in "$path" "$path"/*.json "$path"/*.hcl; do
      [ -f "$file" ] && cat "$file"
    done
  done
}

# A server opens its HTTP and HTTPS ports at the end of its start. The kernel lists them in hexadecimal.
ports=$(settings "$@" | grep -oiE 'https?(-port)?[":=[:blank:]]+[0-9.]+' | grep -oE '[0-9.]+' | grep -x '[1-9][0-9]*')
# shellcheck disable=SC2086
ports=$(printf '%04X' 8500; printf '|%04X' 8501 $ports)
listeners() { cat /proc/net/tcp* | grep -cE ":($ports) [0:]+ 0A"; }

# A variable such as CONSUL_CACERT can break the server's request. Only the consul command shows that, but with a small
# CPU limit, it takes a second longer than curl. Kubernetes' variables for Services and those of the image are harmless.
has_client_variables() {
  set | grep -iE '^CONSUL_|_proxy=' | grep -qvE '^[^=]*(_PORT|_SERVICE_HOST=|_VERSION=|_PERM_MGMT=|_LOCAL_CONFIG=)'
}

guard() {
  # Signals for the server must not end the guard. Only USR1 ends the agent.
  trap '' HUP INT TERM
  rm -rf $folder && mkdir -m 700 $folder || exit
  dumb-init -r 2:0 -r 15:0 -r 10:9 "$consul" agent -node=guard -data-dir=$folder -bind=$bind -serf-lan-port=18399 -dns-port=-1 \
    -hcl="addresses { http = \"$socket\" } disable_update_check = true" > $folder/log 2>&1 &
  agent=$! before=$(listeners) attempts=0
  trap 'kill -USR1 $agent' EXIT
  until [ -S $folder/api ]; do
    kill -0 $agent && [ $((attempts += 1)) -lt 600 ] && sleep 0.05 || exit
  done
  if has_client_variables || ! curl -fsm 10 -o /dev/null --unix-socket $folder/api http://guard/v1/agent/self; then
    CONSUL_HTTP_ADDR=$socket CONSUL_HTTP_SSL='' timeout -s KILL 30 "$consul" info >> $folder/log 2>&1 || exit
  fi
  echo ready
  exec > /dev/null

  # A start that loses its agent is repeated, because the dropped writes are still in the log.
  while kill -0 "$server" && [ "$(listeners)" -le "$before" ]; do
    kill -0 $agent || kill -KILL "$server"
    sleep 0.5
    # After an hour, the server has no known port, and the agent stays.
    [ $((attempts += 1)) -lt 7200 ] || { wait; exit; }
  done
  sleep 3
}

# Each server's health check is among the first entries of a Raft log. A segment of the WAL is mostly zeros.
has_data() {
  raft=/consul/data/raft
  grep -qs Index $raft/snapshots/*/meta.json || grep -qs serfHealth $raft/raft.db ||
    head -c 262144 $raft/wal/*.wal 2> /dev/null | tr -d '\0' | grep -q serfHealth
}

watch_bootstrap() {
  trap '' HUP
  while sleep 3 && kill -0 "$server" 2> /dev/null && ! has_data; do
    if grep -qs 'confirm peer status.*32s' $folder.log/*; then
      echo "==> This server is empty, and cannot ask another one for its data. It stops instead of starting a new cluster." >&2
      kill -KILL "$server"
      return
    fi
  done
}

# Each log record can contain this script, so its messages avoid the words that alerts search for.
if [ "$(guard 2> /dev/null &)" = ready ]; then
  export ORIGINAL_HTTP_ADDR="$CONSUL_HTTP_ADDR" ORIGINAL_HTTP_SSL="$CONSUL_HTTP_SSL"
  export CONSUL_HTTP_ADDR=$socket CONSUL_HTTP_SSL=''
  touch $folder.worked
elif [ -e $folder.worked ] && [ -e /consul/data/raft/peers.json ]; then
  echo "==> A recovery keeps all data only with a running start guard. To start without one, delete the Pod." >&2
  exit 1
else
  rm -f $folder.worked
  bind=none
  echo "==> Start guard: $bind. See $folder/log." >&2
fi

# An empty server asks each server in gossip for its peers. If one does not answer for a minute, it bootstraps anyway,
# and the new cluster overwrites that server's data. Only the log shows the last pause before that, at each log level.
if [ -d /consul/data ] && ! has_data && ! settings "$@" | grep -qi 'log[-_]file'; then
  rm -rf $folder.log
  mkdir -m 700 $folder.log && set -- "$@" -log-file=$folder.log/ -log-rotate-bytes=1000000 -log-rotate-max-files=1
  (watch_bootstrap &)
fi

# This header tells ConsulPets how the server has started.
exec "$consul" "$@" -hcl="http_config { response_headers { X-Consulpets-Start = \"guard=$bind memory=$GOMEMLIMIT\" } }"
