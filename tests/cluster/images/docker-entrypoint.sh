#!/usr/bin/dumb-init /bin/sh
# shellcheck shell=sh
# Behaves as the entrypoint of the official Consul image. The first process is dumb-init, which forwards signals.
set -e

data_directory=/consul/data
config_directory=/consul/config

interface_address() {
  ip -o -4 addr list "$1" | head -n1 | awk '{print $4}' | cut -d/ -f1
}

bind_option=""
if [ -n "$CONSUL_BIND_INTERFACE" ]; then
  bind_option="-bind=$(interface_address "$CONSUL_BIND_INTERFACE")"
fi

client_option=""
if [ -n "$CONSUL_CLIENT_INTERFACE" ]; then
  client_option="-client=$(interface_address "$CONSUL_CLIENT_INTERFACE")"
fi

if [ -n "$CONSUL_LOCAL_CONFIG" ]; then
  echo "$CONSUL_LOCAL_CONFIG" >"$config_directory/local.json"
fi

# An option without a command goes to consul itself, without the folders for `agent`.
case "$1" in
  -*)
    set -- consul "$@"
    ;;
esac

# The options are not quoted, because an empty one must not become an argument.
# shellcheck disable=SC2086
if [ "$1" = agent ]; then
  shift
  set -- consul agent -data-dir="$data_directory" -config-dir="$config_directory" \
    $bind_option $client_option "$@"
elif [ "$1" = version ] || consul --help "$1" 2>&1 | grep -q "consul $1"; then
  set -- consul "$@"
fi

# Consul runs as its own user. Only root can do this, so a container with another user fails here unless it has the variable.
if [ "$1" = consul ] && [ -z "${CONSUL_DISABLE_PERM_MGMT+x}" ]; then
  for directory in "$data_directory" "$config_directory"; do
    if [ "$(stat -c %u "$directory")" != 100 ]; then
      chown 100:1000 "$directory"
    fi
  done
  set -- su-exec 100:1000 "$@"
fi

exec "$@"
