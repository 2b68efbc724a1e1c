# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

Invoke-ConsulApi kv/shop/mode -Method Put -Body open -Confirm:$false
Save-ConsulSnapshot consul -Path shop.snap | Select-Object IsValid, Keys
Invoke-ConsulApi kv/shop/mode -Method Put -Body closed -Confirm:$false
Get-ConsulSnapshotKey shop.snap | Select-Object Key, Value
Restore-ConsulSnapshot shop.snap -PetSet consul -Key shop/mode -Confirm:$false
Invoke-ConsulApi 'kv/shop/mode?raw'
