# shellcheck shell=sh
# Reports the version of the program $1, and its complaint about the configuration in the other arguments.
# The first file contains what servers often get as options, which the validation does not accept.

program=$1
shift
"$program" version > /dev/termination-log || exit
echo '{"server": true, "data_dir": "/consul/image-check", "bind_addr": "127.0.0.1", "advertise_addr": "127.0.0.1"}' > /consul/image-check/0.json
[ -z "$NEW_CONFIG" ] || printf %s "$NEW_CONFIG" > /consul/image-check/1.json
[ -z "$CONSUL_LOCAL_CONFIG" ] || printf %s "$CONSUL_LOCAL_CONFIG" > /consul/image-check/2.json
for path; do shift; [ ! -e "$path" ] || set -- "$@" "$path"; done

# HashiCorp's Helm chart replaces three placeholders in this file when a server starts, and Consul reads it after all others.
if [ -e /consul/tmp/extra-config/extra-from-values.json ]; then
    mkdir -p /consul/image-check/last
    sed 's/HOST_IP/127.0.0.1/g; s/POD_IP/127.0.0.1/g; s/HOSTNAME/server/g' \
        /consul/tmp/extra-config/extra-from-values.json > /consul/image-check/last/extra-from-values.json
    set -- "$@" /consul/image-check/last
fi
"$program" validate /consul/image-check "$@" 2>&1 | head -c 2000 >> /dev/termination-log
