#!/usr/bin/env bash
# hold-mounts.sh READY SOURCE:TARGET...: mounts each source at its target, creates the
# file READY, and keeps the mount namespace alive.
set -euo pipefail

ready="$1"
shift
for bind in "$@"; do
  mount --bind "${bind%%:*}" "${bind#*:}"
done
# crun refuses a machine that has controllers in both versions of control groups. The kubelet uses only version 1 then.
if mountpoint --quiet /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi
# Pods can request mount propagation, which needs shared mounts. They are shared only with
# the children of this namespace, not with the machine.
mount --make-rshared /
touch "$ready"
exec sleep infinity
