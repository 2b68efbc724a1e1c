# shellcheck shell=sh
# Unpacks $2 bytes of the input as the snapshot $1 in the data folder $0. The snapshot gets its name only when it is complete.

set -e; cd "$0"; new=consulpets-repair/$$
trap 'rm -rf "$new"' EXIT
unpack() { rm -rf consulpets-repair && mkdir -p "$new" && tar -xof - -C "$new" meta.json state.bin; }
head -c "$2" | { unpack || { cat > /dev/null; exit 1; }; }
chown -R "$(stat -c %u:%g raft)" "$new" 2>/dev/null || true
sync; mv "$new" "consulpets-repair/$1-repair"
