# Since 0.1, as reader
if (-not (Test-ConsulPetSet consul -Quiet)) { throw 'Consul is not healthy.' }
(Test-ConsulPetSet consul | Where-Object Result -in Warning, Failed).Name
@(Get-ConsulPet -PetSet consul | Where-Object RaftRole -eq Leader).Count
