# shellcheck shell=bash
# Source this file in the root of the repository. It starts the test cluster, installs the programs that tests need, and exports their variables.
# The tier "ci" needs only some of them. Stop the cluster with down.sh.

CONSULPETS_TEST_KUBECONFIG=$(tests/cluster/up.sh | tail -n 1)
CONSULPETS_TEST_HELM=${CONSULPETS_TEST_HELM:-$(tests/cluster/helm.sh)}
CONSULPETS_TEST_S3=${CONSULPETS_TEST_S3:-$(tests/cluster/object-storage.sh)}
CONSULPETS_TEST_CONSUL=${CONSULPETS_TEST_CONSUL:-$(. tests/cluster/lib/all.sh && find_consul_binary && echo "${consul_binary:?}")}
export CONSULPETS_TEST_KUBECONFIG CONSULPETS_TEST_HELM CONSULPETS_TEST_S3 CONSULPETS_TEST_CONSUL
tests/cluster/nginx.sh

if [ "${CONSULPETS_TEST_TIER:-}" != ci ]; then
  CONSULPETS_TEST_ARGOCD=${CONSULPETS_TEST_ARGOCD:-$(tests/cluster/argocd.sh)}
  CONSULPETS_TEST_OLD_IMAGES=${CONSULPETS_TEST_OLD_IMAGES:-$(tests/cluster/old-consul.sh)}
  CONSULPETS_TEST_PROMETHEUS=${CONSULPETS_TEST_PROMETHEUS:-$(tests/cluster/prometheus.sh)}
  CONSULPETS_TEST_VAULT=${CONSULPETS_TEST_VAULT:-$(tests/cluster/vault.sh)}
  CONSULPETS_TEST_PATRONI=${CONSULPETS_TEST_PATRONI:-$(tests/cluster/patroni.sh)}
  CONSULPETS_TEST_COREDNS=${CONSULPETS_TEST_COREDNS:-$(tests/cluster/coredns.sh)}
  export CONSULPETS_TEST_ARGOCD CONSULPETS_TEST_OLD_IMAGES CONSULPETS_TEST_PROMETHEUS CONSULPETS_TEST_VAULT CONSULPETS_TEST_PATRONI CONSULPETS_TEST_COREDNS
  tests/cluster/default-image.sh
  (. tests/cluster/lib/all.sh && install_packages chromium chromium-driver) >&2
  # Without access to the official releases, one scenario is skipped.
  CONSULPETS_TEST_MODERN_IMAGES=${CONSULPETS_TEST_MODERN_IMAGES:-$(tests/cluster/old-consul.sh 1.22.7 2.1.0 || true)}
  export CONSULPETS_TEST_MODERN_IMAGES
  if [ -n "${CONSULPETS_MESH_PROGRAMS:-}" ]; then
    CONSULPETS_TEST_MESH_IMAGE=$(tests/cluster/consul-k8s.sh)
    export CONSULPETS_TEST_MESH_IMAGE
  fi
fi
