# Since 0.3, as operator, in GitHub, with Argo CD
$WarningPreference = 'Stop'
Update-ConsulPetSet consul -Image ($env:IMAGE -replace '-b$', '-c') -Confirm:$false
(Get-ConsulPetSet consul).Status
