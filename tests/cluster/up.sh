#!/usr/bin/env bash
# Starts a Kubernetes cluster for tests, and prints the path of its kubeconfig. If the
# cluster is already running, it changes nothing. See README.md in this folder.
set -euo pipefail

. "$(dirname "${BASH_SOURCE[0]}")/lib/all.sh"

usage() {
  cat >&2 <<'END'
usage: up.sh [--nodes N] [--kube-bin FOLDER] [--feature-gates LIST] [--consul FILE] [--kubeconfig FILE]
  --nodes N              the number of nodes, 1 to 9 (default: 3)
  --kube-bin FOLDER      use the Kubernetes programs in this folder, version 1.20 or later
  --feature-gates LIST   set feature gates of Kubernetes, such as MaxUnavailableStatefulSet=true
  --consul FILE          use this Consul program in the images
  --kubeconfig FILE      use this existing cluster
END
  exit 2
}

node_count=3
kube_bin_option=""
feature_gates="${CONSULPETS_FEATURE_GATES:-}"
consul_option=""
kubeconfig_option="${CONSULPETS_TEST_KUBECONFIG:-}"

read_options() {
  while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || usage
    case "$1" in
      --nodes) node_count="$2" ;;
      --kube-bin) kube_bin_option="$2" ;;
      --feature-gates) feature_gates="$2" ;;
      --consul) consul_option="$2" ;;
      --kubeconfig) kubeconfig_option="$2" ;;
      *) usage ;;
    esac
    shift 2
  done
  [[ "$node_count" =~ ^[1-9]$ ]] || usage
  [[ "$feature_gates" =~ ^([A-Za-z0-9]+=(true|false)(,|$))*$ ]] || usage
}

use_existing_cluster() {
  [ -f "$1" ] || fail "$1 does not exist"
  kubectl --kubeconfig "$1" --request-timeout=10s get --raw /readyz >/dev/null ||
    fail "the cluster in $1 does not respond"
  realpath "$1"
}

# A damaged cluster is replaced, which takes only seconds.
use_own_cluster() {
  require_root
  require_short_state_path
  take_cluster_lock
  umask 022
  find_kubernetes_binaries "$kube_bin_option"
  find_consul_binary "$consul_option"
  if has_these_parameters && cluster_is_healthy; then
    say "the cluster is already running"
  else
    install_packages "${cluster_packages[@]}"
    build_images
    tear_down_cluster
    bring_up_cluster
  fi
  # The user who called sudo needs to read the kubeconfig.
  if [ -n "${SUDO_UID:-}" ]; then chown "$SUDO_UID" "$admin_kubeconfig"; fi
  echo "$admin_kubeconfig"
}

read_options "$@"
if [ -n "$kubeconfig_option" ]; then
  use_existing_cluster "$kubeconfig_option"
else
  use_own_cluster
fi
