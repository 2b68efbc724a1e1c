# Since 0.3, as reader
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

Get-ConsulPetSet | Select-Object Name, Kind, Status, Replicas, Ready, Voters, Tolerance, Datacenter, Image, Operation
Get-ConsulPet | Select-Object Name, Ordinal, Phase, Ready, MemberStatus, UpToDate, Volume
Get-ConsulMember | Sort-Object Name | Select-Object Name, Type, Status, IsVoter
Get-ConsulRaftPeer | Sort-Object Name | Select-Object Name, IsVoter, Pod
Get-ConsulAutopilot | Select-Object Healthy, FailureTolerance, MinQuorum, CleanupDeadServers
@(Find-StalePet).Count
