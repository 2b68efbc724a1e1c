# Since 0.3, as operator, in Azure
Assert-ConsulPetSet consul
if ((Get-ConsulPetSet consul).Operation) { throw 'Complete or undo the unfinished operation first.' }
$checks = Test-ConsulUpgrade consul -Image $env:IMAGE
$checks | Format-List Name, Result, Detail
if ($checks | Where-Object Result -in Failed, Unknown) { throw 'The upgrade test did not pass.' }
Update-ConsulPetSet consul -Image $env:IMAGE -StopAfter $env:FIRST_SERVER -SnapshotPath $env:SNAPSHOTS -Confirm:$false
Get-ConsulPet -PetSet consul
