# Since 0.4, as reader
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

$current = Get-ConsulRevision consul | Where-Object IsCurrent
$current.Image -eq (Get-ConsulPetSet consul).Image
$current.Servers.Count
(Test-ConsulPetSet consul | ConvertTo-Csv)[0] -split ',' | Select-Object -First 8 | Join-String -Separator ','
