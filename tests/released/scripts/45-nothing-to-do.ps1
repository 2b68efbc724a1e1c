# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

Update-ConsulPetSet consul -Image (Get-ConsulPetSet consul).Image -Confirm:$false
Resize-ConsulPetSet consul 3 -Confirm:$false
Resume-ConsulPetSet consul -Confirm:$false
(Get-ConsulPet -PetSet consul).Restarts
