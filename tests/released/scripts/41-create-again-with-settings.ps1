# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

New-ConsulPetSet consul -Replicas 3 -StorageSize 1Gi -ServerConfig @{ performance = @{ raft_multiplier = 1 } } | Select-Object Status, Image
New-ConsulPetSet consul | Select-Object Status, Image
