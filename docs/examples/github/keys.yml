# Shows in a pull request how the keys in Consul differ from a folder, and imports the folder after the merge.
# For the requirements, see docs/pipelines.md.
name: Keys
on:
  pull_request:
    paths: [config/shop/**]
  push:
    branches: [main]
    paths: [config/shop/**]
concurrency: keys-${{ github.ref }}
jobs:
  compare:
    if: github.event_name == 'pull_request'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v4
      - name: Compare the keys
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.READER_KUBECONFIG }}
          CONSUL_HTTP_TOKEN: ${{ secrets.SHOP_READER_TOKEN }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Compare-ConsulKey config/shop -Prefix shop/ -PetSet consul
  import:
    if: github.event_name == 'push'
    runs-on: self-hosted
    environment: consul
    steps:
      - uses: actions/checkout@v4
      - name: Import the keys
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.READER_KUBECONFIG }}
          CONSUL_HTTP_TOKEN: ${{ secrets.SHOP_WRITER_TOKEN }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Import-ConsulKey config/shop -Prefix shop/ -PetSet consul -Prune -Confirm:$false -InformationAction Continue
