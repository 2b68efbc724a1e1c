# shellcheck shell=bash
# Finds the Kubernetes programs: in the specified folder, in the cache, as official
# binaries, or as packages from conda-forge. Also finds an etcd that works with them.

# The tests are known to pass with this version.
kubernetes_version="${CONSULPETS_KUBERNETES_VERSION:-v1.34.3}"

kubernetes_programs=(kube-apiserver kube-controller-manager kube-scheduler kubelet)
# Without kube-proxy, the cluster IPs of Services do not work.
optional_kubernetes_programs=(kube-proxy)

kubernetes_cache="$cache_directory/kubernetes"

# Debian's etcd 3.4 is too old for Kubernetes 1.36 and later, so they get this official release.
last_minor_for_packaged_etcd=35
etcd_version=v3.6.8
etcd_cache="$cache_directory/etcd"

# find_kubernetes_binaries [FOLDER]: sets kubernetes_binaries, and adds the matching kubectl and etcd to PATH.
find_kubernetes_binaries() {
  local folder="${1:-}"
  if [ -n "$folder" ]; then
    has_kubernetes_programs "$folder" || fail "$folder must contain: ${kubernetes_programs[*]}"
    kubernetes_binaries=$(cd "$folder" && pwd)
  elif kubernetes_binaries=$(cached_kubernetes); then
    say "Kubernetes: from the cache, $kubernetes_binaries"
  else
    rm -rf "$kubernetes_cache"/.download-*
    download_official_kubernetes || install_conda_kubernetes ||
      fail "cannot get Kubernetes $kubernetes_version: specify --kube-bin, or install micromamba"
    say "Kubernetes: $kubernetes_binaries"
  fi
  use_kubectl_of "$kubernetes_binaries"
  use_etcd_for "$kubernetes_binaries"
}

# Prefers the kubectl of the same version.
use_kubectl_of() {
  if [ -x "$1/kubectl" ]; then PATH="$1:$PATH"; fi
}

# Prefers the etcd in the folder of Kubernetes.
use_etcd_for() {
  if [ -x "$1/etcd" ]; then
    PATH="$1:$PATH"
  elif [ "$(kubernetes_minor "$1/kube-apiserver")" -gt "$last_minor_for_packaged_etcd" ]; then
    [ -x "$etcd_cache/$etcd_version/etcd" ] || download_official_etcd ||
      fail "cannot download etcd $etcd_version, which this Kubernetes needs: copy the program etcd to $1"
    PATH="$etcd_cache/$etcd_version:$PATH"
  fi
}

has_kubernetes_programs() {
  local program
  for program in "${kubernetes_programs[@]}"; do
    [ -x "$1/$program" ] || return 1
  done
}

# The file "complete" is written last. Without it, a download was interrupted.
cached_kubernetes() {
  local folder="$kubernetes_cache/$kubernetes_version"
  [ -f "$folder/complete" ] && has_kubernetes_programs "$folder" && echo "$folder"
}

# adopt_into_cache FOLDER: moves the folder with all programs to its place in the cache.
adopt_into_cache() {
  kubernetes_binaries="$kubernetes_cache/$kubernetes_version"
  touch "$1/complete"
  rm -rf "$kubernetes_binaries"
  mv "$1" "$kubernetes_binaries"
}

download_official_kubernetes() {
  local site="https://dl.k8s.io/release/$kubernetes_version/bin/linux" folder
  install_packages curl ca-certificates
  # A firewall can drop packets without an answer, so the timeout is short.
  curl -fsSIL --max-time 5 "$site/$(dpkg --print-architecture)/kubelet" >/dev/null 2>&1 || return 1
  mkdir -p "$kubernetes_cache"
  folder=$(mktemp -d "$kubernetes_cache/.download-XXXXXX")
  download_programs "$site/$(dpkg --print-architecture)" "$folder" && adopt_into_cache "$folder"
}

install_conda_kubernetes() {
  local folder="$kubernetes_cache/.download-conda" package packages=()
  command -v micromamba >/dev/null || return 1
  for package in kubernetes-server kubernetes-node kubernetes-client; do
    packages+=("$package=${kubernetes_version#v}")
  done
  say "installing ${packages[*]} from conda-forge"
  micromamba create --yes --quiet --prefix "$folder" --channel conda-forge "${packages[@]}" >&2 &&
    adopt_into_cache "$folder/bin" && rm -rf "$folder"
}

download_programs() {
  local program
  for program in "${kubernetes_programs[@]}" "${optional_kubernetes_programs[@]}" kubectl; do
    say "downloading $program"
    curl -fsSL --connect-timeout 5 --max-time 600 -o "$2/$program" "$1/$program" || return 1
    echo "$(curl -fsSL --max-time 20 "$1/$program.sha256")  $2/$program" | sha256sum --check --quiet || return 1
    chmod +x "$2/$program"
  done
}

# The program moves to its place last, so that an interrupted download is never used.
download_official_etcd() {
  local site="https://github.com/etcd-io/etcd/releases/download/$etcd_version" folder="$etcd_cache/.download" release
  release="etcd-$etcd_version-linux-$(dpkg --print-architecture)"
  install_packages curl ca-certificates
  say "downloading etcd $etcd_version"
  rm -rf "$folder"
  mkdir -p "$folder" "$etcd_cache/$etcd_version"
  curl -fsSL --connect-timeout 5 --max-time 600 -o "$folder/$release.tar.gz" "$site/$release.tar.gz" || return 1
  curl -fsSL --max-time 20 "$site/SHA256SUMS" | (cd "$folder" && sha256sum --check --quiet --ignore-missing >&2) || return 1
  tar --no-same-owner -xzf "$folder/$release.tar.gz" -C "$folder" "$release/etcd" &&
    mv "$folder/$release/etcd" "$etcd_cache/$etcd_version/etcd" && rm -rf "$folder"
}
