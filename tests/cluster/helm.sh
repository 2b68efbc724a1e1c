#!/usr/bin/env bash
# Installs Helm 4 and Helm 3 from conda-forge into the cache, and prints the value for CONSULPETS_TEST_HELM.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

programs=""
for version in 4.2 3.19; do
  folder="$cache_directory/helm/$version"
  install_from_conda "$folder/bin/helm" "kubernetes-helm=$version"
  programs+=":$folder/bin/helm"
done
echo "${programs#:}"
