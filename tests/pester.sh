#!/usr/bin/env bash
# Runs the Pester tests in PowerShell, without telemetry and update checks. Build the solution first.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off NO_COLOR=1 DOTNET_TieredPGO=0
# Without this variable, PowerShell requires .NET 10.
export DOTNET_ROLL_FORWARD=Major
# A background job ignores SIGINT, which a test sends.
exec env --default-signal=INT -u CI -u GITHUB_ACTIONS -u TF_BUILD dotnet pwsh -NoProfile -File build.ps1 -Task Pester
