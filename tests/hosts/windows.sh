#!/usr/bin/env bash
# Runs a script in Microsoft's Windows build of PowerShell under Wine, and prints its output. In the script, a Linux path begins with Z:.
#   windows.sh           installs Wine and PowerShell, and prints the value for CONSULPETS_TEST_WINDOWS
#   windows.sh SCRIPT    runs the script, whose path is absolute, as a new Windows user
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=/dev/null
. "$here/../cluster/lib/all.sh"

# PowerShell 7.6 needs .NET 10, which crashes under Wine 8.
version=7.5.4
installed="${cache_directory:?}/windows-powershell/$version"

if [ "$#" -eq 0 ]; then
  install_packages wine wine64 >&2
  if [ ! -e "$installed/complete" ]; then
    rm -rf "$installed"
    micromamba create --yes --quiet --prefix "$installed" --platform win-64 --channel conda-forge "powershell=$version" >&2
    touch "$installed/complete"
  fi
  echo "$here/windows.sh"
  exit
fi

umask 022

# Wine's folder has a link to /, its drive Z:. It must never be in Pester's TestDrive, whose cleanup follows links.
folder=$(mktemp --directory)
export WINEPREFIX=$folder/wine WINEDEBUG=-all POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off NO_COLOR=1
trap 'wineserver --kill || true; wineserver --wait; rm -rf --one-file-system "$folder"' EXIT
WINEDLLOVERRIDES='mscoree=;mshtml=' wineboot --init >/dev/null 2>&1
winecfg -v win10 >/dev/null 2>&1

# Wine links Documents to the real home folder, where an installation must not write.
find "$WINEPREFIX/drive_c/users" -type l -exec sh -c 'rm "$1" && mkdir "$1"' sh {} \;

# Without a terminal, pwsh.exe runs nothing and exits with 0.
export program="$installed/powershell/pwsh.exe" file="Z:$1" output="$folder/output"
# shellcheck disable=SC2016
env -u PSModulePath -u KUBECONFIG SHELL=/bin/sh timeout 600 \
  script --quiet --command 'stty cols 200 rows 50; wine "$program" -NoProfile -NonInteractive -File "$file" >"$output" 2>&1' /dev/null </dev/null >/dev/null || true
tr -d '\r' <"$output"
