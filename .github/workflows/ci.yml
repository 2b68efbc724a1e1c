# Builds and imports the module, and runs the tests that need no Consul servers. .ci/run runs all checks on Linux.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      CONSULPETS_TEST_TIER: ci
    defaults:
      run:
        shell: pwsh
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Install the PowerShell that tests start
        run: dotnet tool restore
      - name: Build
        run: dotnet build ConsulPets.sln
      - name: Import
        run: |
          Import-Module ./ConsulPets.psd1
          Get-Command Get-ConsulPetSet -Module ConsulPets
      - name: Test
        run: dotnet test ConsulPets.sln --no-build -m:1 --filter 'FullyQualifiedName!~ConsulPets.Cluster.Tests&FullyQualifiedName!~SandboxProgramTests'
