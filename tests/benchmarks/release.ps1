<#
.SYNOPSIS
Compares Update-ConsulRelease with 'helm upgrade --wait' on a release of HashiCorp's chart, and counts the sessions that each costs.
.DESCRIPTION
Needs helm, a built module, and Pods that this machine reaches, as on the test cluster. It upgrades the existing release 'consul', and rolls it
back after each run. The release must have global.name=consul, and neither TLS nor ACLs.
.PARAMETER Set
Specifies the values that change. The release keeps its other values.
#>
param(
    [Parameter(Mandatory)] [string] $Namespace,
    [Parameter(Mandatory)] [string] $Chart,
    [hashtable] $Set = @{},
    [ValidateSet('helm', 'Release', 'DryRun', 'WhatIf')] [string[]] $Way = ('helm', 'Release') * 3,
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$ConfirmPreference = 'None'
Import-Module "$PSScriptRoot/../../ConsulPets.psd1"
. "$PSScriptRoot/voters.ps1"
$location = @{ KubeConfig = $KubeConfig; Namespace = $Namespace }
$upgrade = 'upgrade', 'consul', $Chart, '--kubeconfig', $KubeConfig, '--namespace', $Namespace, '--reset-then-reuse-values'
$upgrade += $Set.Keys.ForEach({ "--set=$_=$($Set[$_])" })
$ways = @{
    helm = { helm @upgrade --wait --timeout 10m; Wait-ConsulPetSet consul-server @location }
    Release = { Update-ConsulRelease consul @location -Chart $Chart -Set $Set }
    DryRun = { helm @upgrade --dry-run=server }
    WhatIf = { Update-ConsulRelease consul @location -Chart $Chart -Set $Set -WhatIf }
}

foreach ($name in $Way) {
    $null = Wait-ConsulPetSet consul-server @location
    if ($name -in 'DryRun', 'WhatIf') {
        [pscustomobject]@{ Way = $name; Command = (Measure-Command $ways[$name]).TotalSeconds }
        continue
    }

    $pets = Get-ConsulPet -PetSet consul-server @location
    $run = [hashtable]::Synchronized(@{ Addresses = $pets.PodIP; Clock = [Diagnostics.Stopwatch]::StartNew() })
    $sessions = $run.Addresses.ForEach({ (Invoke-RestMethod "http://${_}:8500/v1/session/create" -Method Put -NoProxy).ID })
    try {
        $job = Start-ThreadJob $monitor -ArgumentList $run, $http, 500
        $command = Measure-Command $ways[$name]
    }
    finally { $run.IsOver = $true }
    $samples = Receive-Job $job -Wait
    $kept = (Invoke-ConsulApi session/list consul-server @location).ID
    [pscustomobject]@{
        Way = $name
        Command = $command.TotalSeconds
        FewerVoters = Measure-MissingVoter $samples $pets.Count
        LostSessions = $sessions.Where({ $_ -notin $kept }).Count
    }
    Undo-ConsulRelease consul @location
}
