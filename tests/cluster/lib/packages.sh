# shellcheck shell=bash
# Installs missing Debian packages.

cluster_packages=(
  busybox-static ca-certificates conntrack containerd containernetworking-plugins crun curl dnsmasq-base
  dumb-init etcd-server gcc iproute2 iptables jq kubernetes-client libc6-dev openssl procps socat strace util-linux
)

# A program can come from a package of another vendor, such as containerd.io, which
# Debian's package would replace. So an existing program is enough.
program_of_package() {
  case "$1" in
    containerd) echo containerd ;;
    crun) echo crun ;;
    etcd-server) echo etcd ;;
    dnsmasq-base) echo dnsmasq ;;
    kubernetes-client) echo kubectl ;;
    *) return 1 ;;
  esac
}

package_is_installed() {
  local program
  if program=$(program_of_package "$1") && command -v "$program" >/dev/null; then return 0; fi
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

missing_packages() {
  local package
  for package in "$@"; do
    package_is_installed "$package" || echo "$package"
  done
}

install_packages() {
  local missing
  mapfile -t missing < <(missing_packages "$@")
  [ "${#missing[@]}" -gt 0 ] || return 0
  command -v apt-get >/dev/null || fail "install these packages: ${missing[*]}"
  say "installing packages: ${missing[*]}"
  refresh_package_lists
  without_starting_services run_quietly apt-get install -y --no-install-recommends "${missing[@]}" ||
    fail "cannot install the packages"
}

refresh_package_lists() {
  [ -n "${package_lists_are_fresh:-}" ] || run_quietly apt-get update
  package_lists_are_fresh=yes
}

# Prints the output only if the command fails.
run_quietly() {
  local output
  output=$(DEBIAN_FRONTEND=noninteractive "$@" 2>&1 9>&-) || {
    printf '%s\n' "$output" >&2
    fail "the command failed: $*"
  }
}

# The cluster runs its own containerd, etcd, and dnsmasq, so the packages must not start
# theirs. They ask /usr/sbin/policy-rc.d first. An existing file is not changed.
without_starting_services() {
  local policy=/usr/sbin/policy-rc.d status=0
  if [ -e "$policy" ]; then
    "$@"
    return
  fi
  printf '#!/bin/sh\n# Temporary, by ConsulPets tests/cluster.\nexit 101\n' >"$policy"
  chmod +x "$policy"
  ("$@") || status=$?
  rm -f "$policy"
  return "$status"
}

# install_from_conda FOLDER/bin/PROGRAM PACKAGE: installs a package from conda-forge, unless the program reports its version.
# Further arguments replace "version" in that check.
install_from_conda() {
  local prefix="${1%/bin/*}"
  local -a check=("${@:3}")
  if ! "$1" "${check[@]:-version}" >/dev/null 2>&1; then
    command -v micromamba >/dev/null || fail "install micromamba, which gets $2 from conda-forge"
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "$2" >&2
  fi
}
