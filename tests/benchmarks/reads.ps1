<#
.SYNOPSIS
Times the commands that only read an existing set: as the first command of a new PowerShell, and when they are repeated.
.DESCRIPTION
Needs a built module. Each command has a PowerShell of its own. The times are milliseconds without the import, and Warm is a median.
#>
param(
    [Parameter(Mandatory)] [string] $Namespace,
    [string] $Name = 'consul-server',
    [int] $Runs = 5,
    [string] $Only = '.',
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$commands = @(
    'Get-ConsulPetSet', 'Get-ConsulPet', 'Get-ConsulMember', 'Get-ConsulRaftPeer', 'Get-ConsulAutopilot', 'Get-ConsulPetEndpoint',
    'Get-ConsulRevision', 'Get-ConsulDatacenter', 'Get-ConsulService', 'Get-ConsulKey', 'Get-ConsulPetLog',
    'Test-ConsulQuorum', 'Wait-ConsulPetSet', 'Find-StalePet', 'Test-ConsulService consul',
    'Test-ConsulPetSet', 'Test-ConsulPetSet -Deep', 'Get-ConsulDiagnostic', 'Restart-ConsulPetSet -WhatIf'
)
$arguments = @(if ((Split-Path ([Environment]::ProcessPath) -LeafBase) -eq 'dotnet') { "$PSHOME/pwsh.dll" })
$session = {
    param($Manifest, $Command, $Runs, $Name, $Namespace, $KubeConfig)
    $ErrorActionPreference = 'Stop'
    Import-Module $Manifest
    $step = [scriptblock]::Create("$Command -PetSet `$Name -Namespace `$Namespace -KubeConfig `$KubeConfig *>`$null")
    $times = 0..$Runs | ForEach-Object { [int] (Measure-Command $step).TotalMilliseconds }
    $warm = @($times | Select-Object -Skip 1 | Sort-Object)[[Math]::Floor($Runs / 2)]
    [pscustomobject] @{ Command = $Command; First = $times[0]; Warm = $warm }
}

foreach ($command in $commands -match $Only) {
    $values = "$PSScriptRoot/../../ConsulPets.psd1", $command, $Runs, $Name, $Namespace, $KubeConfig
    $literals = $values.ForEach({ "'$("$_".Replace("'", "''"))'" })
    & ([Environment]::ProcessPath) @arguments -NoProfile -Command "& {$session} $literals | ConvertTo-Json -Compress" |
        Select-Object -Last 1 | ConvertFrom-Json
}
