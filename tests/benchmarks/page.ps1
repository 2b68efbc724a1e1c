<#
.SYNOPSIS
Compares Get-ConsulDiagnostic with Test-ConsulPetSet -Deep on an existing set, and counts the words of the page.
.DESCRIPTION
Needs a built module. The commands alternate in one PowerShell, and each time is a median after a warm-up.
#>
param(
    [Parameter(Mandatory)] [string] $Namespace,
    [string] $Name = 'consul-server',
    [int] $Runs = 5,
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
Import-Module "$PSScriptRoot/../../ConsulPets.psd1"
$set = @{ Name = $Name; KubeConfig = $KubeConfig; Namespace = $Namespace }
$rounds = 0..$Runs | ForEach-Object {
    @{ Page = Measure-Command { Get-ConsulDiagnostic @set }; Deep = Measure-Command { Test-ConsulPetSet @set -Deep 6>$null } }
} | Select-Object -Skip 1
$page, $deep = 'Page', 'Deep' | ForEach-Object { ($rounds.$_.TotalMilliseconds | Sort-Object)[[Math]::Floor($Runs / 2)] }
$words = (Get-ConsulDiagnostic @set | Measure-Object -Word).Words
'{0:0} ms against {1:0} ms, ratio {2:0.00}, {3} words' -f $page, $deep, ($page / $deep), $words
