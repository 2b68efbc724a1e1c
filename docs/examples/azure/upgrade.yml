# Updates one server, waits for an approval, and updates the other servers.
# For the requirements, see docs/pipelines.md.
trigger: none
pr: none
parameters:
  - name: image
    type: string
variables:
  IMAGE: ${{ parameters.image }}
  SNAPSHOTS: /mnt/consul-snapshots
pool: Default
jobs:
  - job: first
    # The default of one hour can cancel a slow update.
    timeoutInMinutes: 1440
    steps:
      - task: DownloadSecureFile@1
        name: cluster
        inputs:
          secureFile: operator.kubeconfig
      - pwsh: |
          Assert-ConsulPetSet consul -ColdStart
          $checks = Test-ConsulUpgrade consul -Image $env:IMAGE
          $checks | Format-List Name, Result, Detail
          if ($checks | Where-Object Result -in Failed, Unknown) { throw 'The upgrade test did not pass.' }
          Update-ConsulPetSet consul -Image $env:IMAGE -Canary -SnapshotPath $env:SNAPSHOTS -Confirm:$false
          Get-ConsulPet -PetSet consul
        displayName: Update the first server
        env:
          KUBECONFIG: $(cluster.secureFilePath)
  - job: approval
    dependsOn: first
    pool: server
    # The default is one hour. The limit of the job must be longer than that of the task.
    timeoutInMinutes: 1500
    steps:
      - task: ManualValidation@0
        timeoutInMinutes: 1440
        inputs:
          notifyUsers: ''
          instructions: Check the first server. To update the others, resume.
  - job: others
    dependsOn: approval
    timeoutInMinutes: 1440
    steps:
      - task: DownloadSecureFile@1
        name: cluster
        inputs:
          secureFile: operator.kubeconfig
      - pwsh: |
          Update-ConsulPetSet consul -Image $env:IMAGE -SnapshotPath $env:SNAPSHOTS -Confirm:$false
          Assert-ConsulPetSet consul
        displayName: Update the other servers
        env:
          KUBECONFIG: $(cluster.secureFilePath)
