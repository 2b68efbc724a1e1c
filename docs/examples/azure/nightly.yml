# Checks all pet sets in the namespace every night, and keeps the reports.
# For the requirements, see docs/pipelines.md.
trigger: none
pr: none
schedules:
  - cron: '17 3 * * *'
    always: true
    branches:
      include: [main]
pool: Default
variables:
  - group: consul-reader
steps:
  - pwsh: if (Test-Path reports) { Remove-Item reports/consul.* }
    displayName: Remove earlier reports
  - task: DownloadSecureFile@1
    name: cluster
    inputs:
      secureFile: reader.kubeconfig
  - pwsh: |
      Assert-ConsulPetSet -ReportPath reports/consul.html, reports/consul.xml
    displayName: Check Consul
    env:
      KUBECONFIG: $(cluster.secureFilePath)
      CONSUL_HTTP_TOKEN: $(CHECK_TOKEN)
  - task: PublishTestResults@2
    condition: succeededOrFailed()
    inputs:
      testResultsFiles: reports/consul.xml
  - publish: reports
    artifact: consul-report
    condition: succeededOrFailed()
