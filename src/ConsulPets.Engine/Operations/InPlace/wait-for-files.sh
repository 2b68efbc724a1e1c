# shellcheck shell=sh
# The arguments are folders and their digests. The kubelet updates the files about a second after an annotation of the Pod has changed.

attempts=0
while [ $# -gt 0 ]; do
    if [ "$(cd "$1" && sha256sum -- * 2>/dev/null | LC_ALL=C sort | sha256sum)" = "$2  -" ]; then shift 2; continue; fi
    attempts=$((attempts + 1))
    [ $attempts -lt 150 ] || { echo "the kubelet has not updated the files in $1" >&2; exit 1; }
    sleep 0.1
done
