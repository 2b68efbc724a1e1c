# Checks Consul before a deployment. Add your deployment steps after the check.
# For the requirements, see docs/pipelines.md.
trigger: [main]
pr: none
pool: Default
variables:
  - group: consul-reader
steps:
  - task: DownloadSecureFile@1
    name: cluster
    inputs:
      secureFile: reader.kubeconfig
  - pwsh: |
      Assert-ConsulPetSet consul
    displayName: Check Consul
    env:
      KUBECONFIG: $(cluster.secureFilePath)
      CONSUL_HTTP_TOKEN: $(CHECK_TOKEN)
