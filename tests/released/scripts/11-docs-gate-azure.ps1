# Since 0.3, as reader, in Azure
Assert-ConsulPetSet consul
