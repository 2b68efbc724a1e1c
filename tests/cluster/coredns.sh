#!/usr/bin/env bash
# Puts CoreDNS from conda-forge into the cache, and prints the value for CONSULPETS_TEST_COREDNS.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

version=1.8.4
coredns="$cache_directory/coredns/$version/bin/coredns"
install_from_conda "$coredns" "coredns=$version" -version
echo "$coredns"
