# Since 0.3, as operator, in Azure
Update-ConsulPetSet consul -Image $env:IMAGE -SnapshotPath $env:SNAPSHOTS -Confirm:$false
Assert-ConsulPetSet consul
