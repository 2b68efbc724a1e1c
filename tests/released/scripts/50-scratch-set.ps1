# Since 0.3, as operator, with Argo CD
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

New-ConsulPetSet scratch -Replicas 1 -Image $env:IMAGE | Select-Object Name, Replicas
Remove-ConsulPetSet scratch -PurgeVolumes -Confirm:$false
'removed'
