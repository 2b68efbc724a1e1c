#!/usr/bin/env bash
# Runs the scripts in tests/released/scripts with a released version and its roles, and writes their results to the folder of this version.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

version=${1:?usage: record.sh VERSION, for example 0.4}
CONSULPETS_TEST_MODULE=$(tests/released/build.sh "$version")
export CONSULPETS_TEST_MODULE CONSULPETS_WRITE_RESULTS=$version
dotnet test tests/ConsulPets.Cluster.Tests -c Release --no-build --filter Scripts_end_as_they_did_with_the_newest_release
