# Checks Consul before a deployment. Add your deployment steps after the check.
# For the requirements, see docs/pipelines.md.
name: Deploy
on:
  push:
    branches: [main]
jobs:
  deploy:
    runs-on: self-hosted
    steps:
      - name: Check Consul
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.READER_KUBECONFIG }}
          CONSUL_HTTP_TOKEN: ${{ secrets.CHECK_TOKEN }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Assert-ConsulPetSet consul
