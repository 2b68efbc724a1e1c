# Runs all tests and a storm on each supported version of Kubernetes, with the official images of Consul.
name: Weekly

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  servers:
    name: ${{ matrix.tests }} with Consul ${{ matrix.consul }} on Kubernetes ${{ matrix.kubernetes }}
    strategy:
      fail-fast: false
      matrix:
        kubernetes: ['1.35', '1.36', '1.37', '1.38']
        consul: ['2.1.1']
        tests: [all, storm]
        include:
          # Each older Consul runs on one version of Kubernetes.
          - { kubernetes: '1.35', consul: '1.15.10', tests: all }
          - { kubernetes: '1.35', consul: '1.15.10', tests: storm }
          - { kubernetes: '1.37', consul: '1.22.7', tests: all }
          - { kubernetes: '1.37', consul: '1.22.7', tests: storm }
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    env:
      CONSULPETS_CONSUL_VERSION: ${{ matrix.consul }}
      CONSULPETS_TEST_TIER: all
      CONSULPETS_TEST_MATRIX: 1
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: mamba-org/setup-micromamba@v3
      - name: Select the newest patch of Kubernetes
        env:
          KUBERNETES: ${{ matrix.kubernetes }}
        run: |
          version=$(curl -fsSL --retry 3 "https://dl.k8s.io/release/stable-$KUBERNETES.txt")
          echo "CONSULPETS_KUBERNETES_VERSION=$version" | tee -a "$GITHUB_ENV"
      - name: Get the files of the official image
        run: |
          docker export --output "$RUNNER_TEMP/consul.tar" "$(docker create "hashicorp/consul:$CONSULPETS_CONSUL_VERSION")"
          echo "CONSULPETS_CONSUL_FILES=$RUNNER_TEMP/consul.tar" >>"$GITHUB_ENV"
      - name: Run all tests except those that need consul-k8s
        if: matrix.tests == 'all'
        run: sudo --preserve-env env "PATH=$PATH" .ci/run --filter 'FullyQualifiedName!~.MeshScenario'
      # Each week has two new seeds: one for an open set, and one for a secured set.
      - name: Run the storm
        if: matrix.tests == 'storm'
        run: |
          export CONSULPETS_TEST_STORMS="${GITHUB_RUN_NUMBER}0:25,${GITHUB_RUN_NUMBER}1:25"
          sudo --preserve-env env "PATH=$PATH" tests/scenarios.sh Storms
