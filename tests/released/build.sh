#!/usr/bin/env bash
# Builds a released version of the module from the Git history into the cache, and prints the path of its manifest.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. tests/cluster/lib/common.sh

version=${1:?usage: build.sh VERSION, for example 0.4}
commit_file="tests/released/$version/commit.txt"
[ -f "$commit_file" ] || fail "$commit_file does not exist. Write the commit of the release into it."
commit=$(<"$commit_file")
folder="$cache_directory/released/$commit"

if [ ! -f "$folder/is-built" ]; then
  git cat-file -e "$commit" || fail "this clone lacks the commit of version $version. To get it, run: git fetch --unshallow"
  rm -rf "$folder"
  mkdir -p "$folder"
  git archive "$commit" | tar -x -C "$folder"
  dotnet build "$folder/src/ConsulPets" -c Release --nologo -p:RunAnalyzers=false >&2
  touch "$folder/is-built"
fi
echo "$folder/ConsulPets.psd1"
