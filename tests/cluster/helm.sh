#!/usr/bin/env bash
# Installs Helm 4 and Helm 3 from conda-forge into the cache, and prints the value for CONSULPETS_TEST_HELM.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

programs=""
for version in 4.2 3.19; do
  folder="$cache_directory/helm/$version"
  if ! "$folder/bin/helm" version >/dev/null 2>&1; then
    command -v micromamba >/dev/null || fail "install micromamba, or set CONSULPETS_TEST_HELM to your own Helm program"
    rm -rf "$folder"
    micromamba create --yes --quiet --prefix "$folder" --channel conda-forge "kubernetes-helm=$version" >&2
  fi
  programs+=":$folder/bin/helm"
done
echo "${programs#:}"
