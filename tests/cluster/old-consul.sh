#!/usr/bin/env bash
# Adds images with Consul 1.7.3 and 1.8.7 to the running cluster, and prints the value for CONSULPETS_TEST_OLD_IMAGES.
# An upgrade needs two versions in a row, whichever version the other tests use.
# With two versions as arguments, it adds those instead, for CONSULPETS_TEST_MODERN_IMAGES.
set -euo pipefail
unset CONSUL_BINARY

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# add VERSION: adds an image with $consul_binary. Tests take an image without a suffix for the current version.
add() {
  local name="$consul_repository:$1-old"
  mkdir "$work/$1"
  build_layers "$work/$1"
  add_image_to_nodes "$work/$1" "$name" "$(consul_image_settings "$1" "$name")" busybox consul
}

from=${1:-1.7.3} to=${2:-1.8.7}
for version in "$from" "$to"; do
  if [ "$version" = 1.7.3 ]; then
    consul_binary="$cache_directory/old-consul/1.7.3/bin/consul"
    install_from_conda "$consul_binary" consul=1.7.3
  else
    CONSULPETS_CONSUL_VERSION=$version find_consul_binary
  fi
  add "$version"
done
echo "${consul_repository#docker.io/}:$from-old,${consul_repository#docker.io/}:$to-old"
