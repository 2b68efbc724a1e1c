# Since 0.1, as reader
$ErrorActionPreference = 'Stop'
$WarningPreference = 'Stop'

$used = (Get-ConsulPet -PetSet consul)[0].Node
foreach ($node in $used, $env:FREE_NODE) {
    if (Test-ConsulQuorum consul -Node $node) { 'safe to drain' }
}
