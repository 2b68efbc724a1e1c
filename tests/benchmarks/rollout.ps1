<#
.SYNOPSIS
Compares each kind of change to all servers of a set with kubectl, and counts the requests and the sessions that it costs.
.DESCRIPTION
Needs kubectl, a built module, and Pods that this machine reaches, as on the test cluster. The servers have Consul's default timers.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [Parameter(Mandatory)] [string] $NewImage,
    [int] $Replicas = 3,
    [ValidateSet('kubectl', 'Restart', 'Image', 'Reload', 'Resize', 'NewPods')]
    [string[]] $Way = ('kubectl', 'Restart', 'Image', 'Reload', 'Resize', 'NewPods'),
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$ConfirmPreference = 'None'
Import-Module "$PSScriptRoot/../../ConsulPets.psd1"
. "$PSScriptRoot/voters.ps1"
$set = @{ Name = 'consul'; KubeConfig = $KubeConfig; Namespace = "bench-$(Get-Random)" }
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $set.Namespace
$ways = @{
    kubectl = { kubectl @kubectl rollout restart statefulset/consul; kubectl @kubectl rollout status statefulset/consul }
    Restart = { Update-ConsulPetSet @set -ServerConfig @{ limits = @{ kv_max_value_size = 1000000 } } }
    Image = { Update-ConsulPetSet @set -Image $NewImage }
    Reload = { Update-ConsulPetSet @set -ServerConfig @{ log_level = 'debug' } }
    Resize = { Update-ConsulPetSet @set -Resources @{ requests = @{ cpu = '200m'; memory = '256Mi' } } }
    NewPods = { Update-ConsulPetSet @set -Label @{ round = '2' } }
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

# Reads through the client Service on a new connection and on an open one, and never repeats a request.
$reader = {
    param($run)
    $clients = @{
        New = [Net.Http.HttpClient]::new([Net.Http.SocketsHttpHandler]@{ UseProxy = $false; PooledConnectionLifetime = [timespan]::Zero })
        Open = [Net.Http.HttpClient]::new([Net.Http.SocketsHttpHandler]@{ UseProxy = $false })
    }
    $clients.Values.ForEach({ $_.Timeout = [timespan]::FromSeconds(10) })
    'started'
    while (-not $run.IsOver) {
        foreach ($kind in $clients.Keys) {
            # .NET repeats a request without content if its connection closes.
            $request = [Net.Http.HttpRequestMessage]@{ RequestUri = "http://$($run.Service):8500/v1/kv/none"; Content = [Net.Http.StringContent]::new(' ') }
            $clients[$kind].SendAsync($request).Result.StatusCode -eq 404 ? 'answered' : $kind
        }
        Start-Sleep -Milliseconds 50
    }
}

$run = @{}
$null = kubectl @kubectl create namespace $set.Namespace
try {
    $null = New-ConsulPetSet @set -Insecure -Image $Image -Replicas $Replicas -StorageSize 1Gi -Wait
    foreach ($name in $Way) {
        # A rollout waits until all servers have been healthy for 10 s.
        Start-Sleep -Seconds 10
        $run = [hashtable]::Synchronized(@{ Way = $name; Addresses = (Get-ConsulPetSet @set | Get-ConsulPet).PodIP; Clock = [Diagnostics.Stopwatch]::StartNew() })
        $run.Service = kubectl @kubectl get service consul-client --output 'jsonpath={.spec.clusterIP}'
        $sessions = $run.Addresses.ForEach({ (Invoke-RestMethod "http://${_}:8500/v1/session/create" -Method Put -NoProxy).ID })
        $jobs = $writer, $monitor, $reader | ForEach-Object { Start-ThreadJob $_ -ArgumentList $run, $http }
        while ($jobs.HasMoreData -contains $false) { Start-Sleep -Milliseconds 100 }
        $command = Measure-Command $ways[$name]
        $null = Wait-ConsulPetSet @set
        $run.IsOver = $true
        $writes = Receive-Job $jobs[0] -Wait
        $samples = Receive-Job $jobs[1] -Wait
        $reads = Receive-Job $jobs[2] -Wait
        $kept = (Invoke-RestMethod "http://$($run.Addresses[0]):8500/v1/session/list" -NoProxy).ID
        $stored = [Collections.Generic.HashSet[string]][string[]](Invoke-RestMethod "http://$($run.Addresses[0]):8500/v1/kv/$name/?keys" -NoProxy)
        [pscustomobject]@{
            Way = $name
            Command = $command.TotalSeconds
            FewerVoters = Measure-MissingVoter $samples $Replicas
            LongestPause = ((1..($writes.Count - 1)).ForEach({ $writes[$_].Time - $writes[$_ - 1].Time }) | Measure-Object -Maximum).Maximum
            Writes = $writes.Count
            Lost = $writes.Where({ -not $stored.Contains($_.Key) }).Count
            Reads = $reads.Count - 1
            FailedOnNew = @($reads -eq 'New').Count
            FailedOnOpen = @($reads -eq 'Open').Count
            LostSessions = $sessions.Where({ $_ -notin $kept }).Count
        }
    }
}
finally {
    $run.IsOver = $true
    $null = kubectl @kubectl delete namespace $set.Namespace --wait=false
}
