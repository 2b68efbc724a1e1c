# Releases the version of a tag. The logic is in build.ps1, and .github/RELEASING.md describes the setup.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

concurrency: release-${{ github.ref_name }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: dotnet tool restore
      - name: Create the package
        run: dotnet pwsh -NoProfile -File build.ps1 -Task Package -Tag "$GITHUB_REF_NAME"
      - name: Create the SBOM, the checksums, and the notes
        run: dotnet pwsh -NoProfile -File build.ps1 -Task Assets -Tag "$GITHUB_REF_NAME"
      - name: Test the installations with Consul servers
        run: |
          dotnet build ConsulPets.sln -c Release
          dotnet pwsh -NoProfile -File build.ps1 -Task Pester
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: |
            artifacts/*.*
            artifacts/SHA256SUMS
          if-no-files-found: error
          overwrite: true

  # Only this job can write and gets the API key, so it builds nothing.
  release:
    needs: [test, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: dotnet tool restore
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: artifacts
      - name: Attest the provenance
        uses: actions/attest@v4
        with:
          subject-checksums: artifacts/SHA256SUMS
      - name: Publish to GitHub, and to the PowerShell Gallery if the secret exists
        run: dotnet pwsh -NoProfile -File build.ps1 -Task Release -Tag "$GITHUB_REF_NAME" -Repository PSGallery
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          CONSULPETS_API_KEY: ${{ secrets.PSGALLERY_API_KEY }}
