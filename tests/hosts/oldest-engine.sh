#!/usr/bin/env bash
# Runs the tests of gates and streams in the engine of PowerShell 7.4, because the module reads private members of that engine.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# The tests get their own folder, so that later runs do not use this engine.
output=$(mktemp -d)
trap 'rm -rf "$output"' EXIT
dotnet test tests/ConsulPets.Tests -c Release --artifacts-path "$output" -p:UseOldestPowerShell=true \
  --filter '.Tests.Hosting.|.Tests.Formatting.|.Tests.Reports.|TestConsulPetSetTests|ServicePipelineTests'
