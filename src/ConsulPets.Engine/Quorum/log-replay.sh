# shellcheck shell=sh
# shellcheck disable=SC2015,SC2086,SC2317 # An empty process ID must vanish, and a trap calls a function.
# Reads the Raft folder from its input, and writes the snapshot to its output, both as tar archives.
# The script of a killed command ends when its folder is gone, or waits forever at its output. So it cleans up before the output.
# The blanks show PodCommand that the script still runs. Its agents bypass the start guard of a server's container.

set -e
base=$0/consulpets-replay bytes=$1 end=$2 peers=$3 bind=$4 settings=$5 consul=$6 series=$7 license=$8
work=$base/$$ agent='' server='' n=0
! grep -qs consulpets-guard /usr/local/sbin/consul || PATH=${PATH#/usr/local/sbin:}
fail() { echo "$1" >&2; exit 1; }
start() { exec "$consul" agent -bind="$bind" -log-level=err -hcl='disable_update_check=true ports{dns=-1,grpc=-1,grpc_tls=-1,serf_wan=-1}' "$@"; }

# Waits a moment, unless the process $1 with the log $2 has ended.
pause() {
  kill -0 "$1" 2>/dev/null || { tail -n 3 "$2.log" >&2; wait "$1"; exit 1; }
  n=$((n + 1)); [ $n -lt 6000 ] && [ -d "$work" ] || fail "the recovery does not end"
  printf ' ' >&2; sleep 0.1
}
clean() { set +e; kill -9 $agent $server; wait; rm -rf "$work"; rmdir "$base"; } 2>/dev/null
unpack() { rm -rf "$base" && mkdir -p "$work" && tar -xof - -C "$work"; }
trap clean EXIT

# If memory is short, the kernel should kill the script's agents first, unless it would kill the whole container with them.
grep -qsx 1 /sys/fs/cgroup/memory.oom.group || { echo 1000 > /proc/self/oom_score_adj; } 2>/dev/null || true

# The input is read to its end after a failure too, so that the error arrives.
head -c "$bytes" | { unpack || { cat > /dev/null; exit 1; }; }
cd "$work"
"$consul" version | grep -qF "Consul v$series." || fail "it does not have Consul $series"
touch raft/peers.info; printf %s "$peers" > raft/peers.json
unset CONSUL_HTTP_SSL; export CONSUL_HTTP_ADDR=127.0.0.1:18500 GOGC=25
[ -z "$license" ] || export CONSUL_LICENSE_PATH="${CONSUL_LICENSE_PATH:-$license}"

# The client agent answers the question for the bind address.
start -node=agent -data-dir=agent -http-port=18500 -serf-lan-port=18301 > agent.log 2>&1 & agent=$!
until "$consul" info > /dev/null 2>&1; do pause $agent agent; done

# Consul deletes peers.json when the recovered snapshot is complete.
start -node=copy -data-dir=. -http-port=-1 -serf-lan-port=18302 -server -server-port=18300 -hcl="$settings" > server.log 2>&1 & server=$!
while [ -e raft/peers.json ]; do pause $server server; done
kill -9 $server || true; pause $agent agent

# The last snapshot with this term and index is the new one.
for new in raft/snapshots/"$end"-*; do :; done
sed -i "s/${new##*/}/$end-repair/" "$new/meta.json"
tar -cf result -C "$new" meta.json state.bin
exec < result; trap - EXIT; clean
exec cat
