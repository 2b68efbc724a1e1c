# Since 0.1, as operator
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

New-ConsulPetSet consul -Secure -Label @{ team = 'shop'; version = 1.10; build = 007 } -Annotation @{ 'example.com/weight' = 1.0 } -Wait | Select-Object Status, Replicas
