#!/usr/bin/env bash
# Puts Vault from conda-forge into the cache, and prints the value for CONSULPETS_TEST_VAULT.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

version=1.21.4
vault="$cache_directory/vault/$version/bin/vault"
install_from_conda "$vault" "vault=$version"
echo "$vault"
