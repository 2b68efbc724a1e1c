#!/usr/bin/env bash
# Adds BusyBox to the running cluster under the name of the module's default image, unless the nodes have that Consul.
# If a volume has no recorded image, a Pod with the default image reads the version of its data.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

version=$(sed -n 's/.* Version = "\(.*\)";/\1/p' "$cluster_scripts/../../src/ConsulPets.Model/Consul/ConsulRelease.cs")
find_consul_binary
[ "$consul_version" != "$version" ] || exit 0

image=$consul_repository:$version
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build_layers "$work"
add_image_to_nodes "$work" "$image" "$(consul_image_settings "$version" "$image")" busybox
