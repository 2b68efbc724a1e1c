# shellcheck shell=bash
# Finds a Consul program with the sandbox, so that both use the same rules.

consul_finder_project="$cluster_scripts/../../src/ConsulPets.Sandbox"

# find_consul_binary [FILE]: sets consul_binary and consul_version.
find_consul_binary() {
  local finder answer
  command -v dotnet >/dev/null || fail "the .NET SDK is not installed"
  finder=$(built_consul_finder)
  if [ -z "$finder" ] || consul_finder_is_old "$finder"; then
    say "building the sandbox, which finds Consul"
    build_consul_finder || fail "cannot build src/ConsulPets.Sandbox"
    finder=$(built_consul_finder)
  fi
  [ -n "$finder" ] || fail "the build did not create ConsulPets.Sandbox.dll"
  answer=$(ask_consul_finder "$finder" "$@") || fail "cannot find a Consul program for the images"
  consul_binary=$(tail -n 1 <<<"$answer")
  consul_version=$(tail -n 2 <<<"$answer" | head -n 1)
  [ -x "$consul_binary" ] || fail "the sandbox did not print the path of a Consul program: $answer"
  say "Consul: $consul_version, $consul_binary"
}

# Prints the path of the latest build, if there is one.
built_consul_finder() {
  local program newest=""
  for program in "$consul_finder_project"/bin/{Release,Debug}/net*/ConsulPets.Sandbox.dll; do
    if [ -f "$program" ] && { [ -z "$newest" ] || [ "$program" -nt "$newest" ]; }; then newest="$program"; fi
  done
  echo "$newest"
}

# Checks only the files that find Consul. dotnet run would check all files, which takes
# seconds, and up.sh runs often.
consul_finder_is_old() {
  [ -n "$(find "$consul_finder_project/ConsulBinary" -name '*.cs' -newer "$1" -print -quit)" ]
}

# The user who called sudo runs the build, because files of root would break later
# builds. A compiler server would keep the lock of the cluster, so it is turned off.
# The module is not needed, although the sandbox references it for the demo.
build_consul_finder() {
  local as_owner=()
  if [ -n "${SUDO_UID:-}" ] && [ "$(id -u)" = 0 ]; then as_owner=(sudo -H -u "#$SUDO_UID" "PATH=$PATH"); fi
  "${as_owner[@]}" dotnet build "$consul_finder_project" --nologo -v q -m:1 -c Release -p:BuildProjectReferences=false \
    -nodeReuse:false -p:UseSharedCompilation=false >&2 9>&-
}

ask_consul_finder() {
  local finder="$1" options=()
  if [ -n "${2:-}" ]; then options=(--consul "$2"); fi
  CONSULPETS_CACHE="$cache_directory" dotnet exec "$finder" consul "${options[@]}" 9>&-
}
