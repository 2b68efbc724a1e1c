# Since 0.3, as reader
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

Assert-ConsulPetSet -WarningAsError
@(Test-ConsulPetSet | Where-Object Result -notin Passed, Skipped).Count
Wait-ConsulPetSet -For Stable | Select-Object Name, Status, Voters
