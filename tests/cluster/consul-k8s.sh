#!/usr/bin/env bash
# Adds an image for the control plane and the sidecars of consul-k8s to the running cluster, and prints the value for CONSULPETS_TEST_MESH_IMAGE.
# CONSULPETS_MESH_PROGRAMS is a folder with the programs consul-k8s-control-plane, consul-dataplane, and envoy.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

image=localhost/consulpets/consul-k8s:test
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fill_busybox_layer "$work/files"
for program in "${CONSULPETS_MESH_PROGRAMS:?}"/{consul-k8s-control-plane,consul-dataplane,envoy} "$(command -v curl)" "$(command -v dumb-init)"; do
  cp "$program" "$work/files/usr/local/bin/"
  copy_shared_libraries "$work/files" "$program"
done

# The chart specifies the command of the control plane, but only the arguments of a sidecar.
settings='{"User":"100","Env":["PATH=/usr/local/bin:/usr/bin:/sbin:/bin"],"Entrypoint":["dumb-init","consul-dataplane"]}'
echo 'consul-k8s:x:100:1000::/tmp:/bin/sh' >>"$work/files/etc/passwd"
tar --sort=name --mtime=@0 --numeric-owner -C "$work/files" -cf "$work/mesh-layer.tar" .
add_image_to_nodes "$work" "$image" "$settings" mesh
echo "$image"
