#!/usr/bin/env bash
# Runs all scenarios of a feature, whatever their tier. It starts the test cluster, and stops it afterward. Further arguments go to dotnet test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

project=tests/ConsulPets.Cluster.Tests
filter=$(grep -rhoE 'class \w+Scenario' "$project/${1:-none}" 2>/dev/null | sed 's/^class \(.*\)/FullyQualifiedName~.\1./' | paste -sd '|') || {
  echo "usage: scenarios.sh FEATURE" >&2
  echo "The features are: $(grep -rlE 'class \w+Scenario' --include '*.cs' "$project" | cut -d/ -f3 | sort -u | paste -sd ' ')" >&2
  exit 2
}

dotnet build "$project" -c Release --nologo
trap 'tests/cluster/down.sh >&2' EXIT
# Any tier but "ci" installs all programs.
CONSULPETS_TEST_TIER=all . tests/cluster/environment.sh
dotnet test "$project" -c Release --no-build --filter "$filter" "${@:2}"
