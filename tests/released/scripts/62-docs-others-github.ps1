# Since 0.3, as operator, in GitHub
Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
Update-ConsulPetSet consul -Image $env:IMAGE -SnapshotPath $env:SNAPSHOTS -Confirm:$false
Assert-ConsulPetSet consul
