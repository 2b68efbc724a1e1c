# Runs the scenarios and a storm on Kubernetes with official releases of Consul. .ci/run uses the one that its machine has or can get.
name: Weekly

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  servers:
    name: ${{ matrix.tests }} with Consul ${{ matrix.consul }}
    strategy:
      fail-fast: false
      matrix:
        consul: ['1.15.10', '1.22.7', '2.1.0']
        tests: [scenarios, storm]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    env:
      CONSULPETS_CONSUL_VERSION: ${{ matrix.consul }}
      CONSULPETS_TEST_LONG: 1
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Build
        run: |
          dotnet tool restore
          dotnet build ConsulPets.sln -c Release
      - name: Start the cluster
        run: |
          kubeconfig=$(sudo --preserve-env env "PATH=$PATH" tests/cluster/up.sh)
          echo "CONSULPETS_TEST_KUBECONFIG=$kubeconfig" >>"$GITHUB_ENV"
      # The recordings of scripts contain the version of Consul that .ci/run uses.
      - name: Run the scenarios
        if: matrix.tests == 'scenarios'
        run: >
          sudo --preserve-env env "PATH=$PATH" dotnet test tests/ConsulPets.Cluster.Tests -c Release --no-build
          --filter 'FullyQualifiedName!~ScriptScenario'
      # Each week has two new seeds: one for an open set, and one for a secured set.
      - name: Run the storm
        if: matrix.tests == 'storm'
        run: |
          export CONSULPETS_TEST_STORMS="${GITHUB_RUN_NUMBER}0:25,${GITHUB_RUN_NUMBER}1:25"
          sudo --preserve-env env "PATH=$PATH" dotnet test tests/ConsulPets.Cluster.Tests -c Release --no-build --filter StormScenario
