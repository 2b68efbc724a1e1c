# Updates one server. To update the others, run the workflow again with the same image, and select 'approved'.
# For the requirements, see docs/pipelines.md.
name: Upgrade Consul
on:
  workflow_dispatch:
    inputs:
      image:
        description: The new image
        required: true
      approved:
        description: Approved. The first server works with this image, so update the others
        type: boolean
        default: false
concurrency: consul-upgrade
env:
  IMAGE: ${{ inputs.image }}
  SNAPSHOTS: /mnt/consul-snapshots
jobs:
  first:
    runs-on: self-hosted
    timeout-minutes: 1440
    steps:
      - name: Update the first server
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.OPERATOR_KUBECONFIG }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Assert-ConsulPetSet consul -ColdStart
          $checks = Test-ConsulUpgrade consul -Image $env:IMAGE
          $checks | Format-List Name, Result, Detail
          if ($checks | Where-Object Result -in Failed, Unknown) { throw 'The upgrade test did not pass.' }
          Update-ConsulPetSet consul -Image $env:IMAGE -Canary -SnapshotPath $env:SNAPSHOTS -Confirm:$false
          Get-ConsulPet -PetSet consul
  others:
    needs: first
    if: inputs.approved
    runs-on: self-hosted
    timeout-minutes: 1440
    steps:
      - name: Update the other servers
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.OPERATOR_KUBECONFIG }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Update-ConsulPetSet consul -Image $env:IMAGE -SnapshotPath $env:SNAPSHOTS -Confirm:$false
          Assert-ConsulPetSet consul
