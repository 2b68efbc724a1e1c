# Shows in a pull request how the keys in Consul differ from a folder, and imports the folder after the merge.
# For the requirements, see docs/pipelines.md. In Azure Repos, a branch policy must start the run for a pull request.
trigger:
  batch: true
  branches:
    include: [main]
  paths:
    include: [config/shop]
pr:
  paths:
    include: [config/shop]
pool: Default
stages:
  - stage: compare
    condition: eq(variables['Build.Reason'], 'PullRequest')
    variables:
      - group: consul-reader
    jobs:
      - job: compare
        steps:
          - task: DownloadSecureFile@1
            name: cluster
            inputs:
              secureFile: reader.kubeconfig
          - pwsh: |
              Compare-ConsulKey config/shop -Prefix shop/ -PetSet consul
            displayName: Compare the keys
            env:
              KUBECONFIG: $(cluster.secureFilePath)
              CONSUL_HTTP_TOKEN: $(SHOP_READER_TOKEN)
  - stage: import
    dependsOn: []
    condition: eq(variables['Build.SourceBranch'], 'refs/heads/main')
    variables:
      - group: consul-writer
    jobs:
      - job: import
        steps:
          - task: DownloadSecureFile@1
            name: cluster
            inputs:
              secureFile: reader.kubeconfig
          - pwsh: |
              Import-ConsulKey config/shop -Prefix shop/ -PetSet consul -Prune -Confirm:$false -InformationAction Continue
            displayName: Import the keys
            env:
              KUBECONFIG: $(cluster.secureFilePath)
              CONSUL_HTTP_TOKEN: $(SHOP_WRITER_TOKEN)
