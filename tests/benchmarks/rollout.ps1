<#
.SYNOPSIS
Compares three ways to restart all servers of one set, while a client writes.
.DESCRIPTION
Needs kubectl, a built module, and Pods that this machine reaches, as on the test cluster. The servers have Consul's default timers.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [Parameter(Mandatory)] [string] $NewImage,
    [int] $Replicas = 3,
    [ValidateSet('kubectl', 'NewPods', 'InPlace')] [string[]] $Way = ('kubectl', 'NewPods', 'InPlace'),
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$ConfirmPreference = 'None'
Import-Module "$PSScriptRoot/../../ConsulPets.psd1"
$set = @{ KubeConfig = $KubeConfig; Namespace = "bench-$(Get-Random)" }
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $set.Namespace
$ways = @{
    kubectl = { kubectl @kubectl rollout restart statefulset/consul; kubectl @kubectl rollout status statefulset/consul }
    NewPods = { Restart-ConsulPetSet consul @set }
    InPlace = { Update-ConsulPetSet consul @set -Image $NewImage }
}

# Writes a key every 50 ms, and changes the server after a failure.
$writer = {
    param($run, $http)
    for ($key = $server = 0; -not $run.IsOver; $key++) {
        $addresses = $run.Addresses
        try {
            $null = $http.PutAsync("http://$($addresses[$server % $addresses.Count]):8500/v1/kv/$($run.Way)/$key", $null).Result.EnsureSuccessStatusCode()
            @{ Key = "$($run.Way)/$key"; Time = $run.Clock.Elapsed.TotalSeconds }
        }
        catch { $server++ }
        Start-Sleep -Milliseconds 50
    }
}

# Counts the voters that respond and know a leader. Autopilot would miss a stop of a second.
$monitor = {
    param($run, $http)
    while (-not $run.IsOver) {
        $time = $run.Clock.Elapsed.TotalSeconds
        $requests = @{}
        $run.Addresses.ForEach({ $requests[$_] = $http.GetStringAsync("http://${_}:8500/v1/operator/raft/configuration?stale") })
        $known = $requests.Keys.Where({ $requests[$_].Result -match '"Leader": ?true' })
        $peers = $known.ForEach({ ($requests[$_].Result | ConvertFrom-Json).Servers })
        $run.Addresses = $peers ? @($peers.Address -replace ':\d+$' | Sort-Object -Unique) : $run.Addresses
        @{ Time = $time; Voters = $known.Where({ "${_}:8300" -in $peers.Where({ $_.Voter }).Address }).Count }
        Start-Sleep -Milliseconds 100
    }
}

$http = [Net.Http.HttpClient]::new([Net.Http.HttpClientHandler]@{ UseProxy = $false })
$http.Timeout = [timespan]::FromSeconds(1)
$run = @{}
$null = kubectl @kubectl create namespace $set.Namespace
try {
    $null = New-ConsulPetSet consul @set -Image $Image -Replicas $Replicas -StorageSize 1Gi -Wait
    foreach ($name in $Way) {
        $run = [hashtable]::Synchronized(@{ Way = $name; Addresses = (Get-ConsulPet @set).PodIP; Clock = [Diagnostics.Stopwatch]::StartNew() })
        $jobs = $writer, $monitor | ForEach-Object { Start-ThreadJob $_ -ArgumentList $run, $http }
        while ($jobs.HasMoreData -contains $false) { Start-Sleep -Milliseconds 100 }
        $command = Measure-Command $ways[$name]
        $null = Wait-ConsulPetSet consul @set
        $run.IsOver = $true
        $writes = Receive-Job $jobs[0] -Wait
        $samples = Receive-Job $jobs[1] -Wait
        $fewer = (1..($samples.Count - 1)).Where({ $samples[$_ - 1].Voters -lt $Replicas })
        $stored = [Collections.Generic.HashSet[string]][string[]](Invoke-RestMethod "http://$($run.Addresses[0]):8500/v1/kv/$name/?keys" -NoProxy)
        [pscustomobject]@{
            Way = $name
            Command = $command.TotalSeconds
            UntilAllVote = $samples[$fewer[-1]].Time - $samples[$fewer[0] - 1].Time
            FewerVoters = ($fewer.ForEach({ $samples[$_].Time - $samples[$_ - 1].Time }) | Measure-Object -Sum).Sum
            LongestPause = ((1..($writes.Count - 1)).ForEach({ $writes[$_].Time - $writes[$_ - 1].Time }) | Measure-Object -Maximum).Maximum
            Writes = $writes.Count
            Lost = $writes.Where({ -not $stored.Contains($_.Key) }).Count
        }
    }
}
finally {
    $run.IsOver = $true
    $null = kubectl @kubectl delete namespace $set.Namespace --wait=false
}
