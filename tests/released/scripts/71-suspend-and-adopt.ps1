# Since 0.3, as operator
$ErrorActionPreference = 'Stop'
$ConfirmPreference = 'None'
$fast = @{ ports = @{ serf_wan = -1 }; performance = @{ raft_multiplier = 1 }; autopilot = @{ server_stabilization_time = '1s' } }
New-ConsulPetSet kept -Replicas 1 -Image $env:IMAGE -ServerConfig $fast -Wait | Out-Null
Suspend-ConsulPetSet kept
Resume-ConsulPetSet kept
Remove-ConsulPetSet kept -Wait
New-ConsulPetSet kept -Replicas 1 -Image $env:IMAGE -ServerConfig $fast -AdoptVolumes -Wait | Select-Object Status, Image
