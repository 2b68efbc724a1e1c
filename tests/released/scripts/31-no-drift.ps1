# Since 0.1, as reader
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

@(Compare-ConsulPetSet consul -Manifest consul.yaml).Count
@(Compare-ConsulPetSet consul).Count
