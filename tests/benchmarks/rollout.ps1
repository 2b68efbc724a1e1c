<#
.SYNOPSIS
Compares each kind of change to all servers of a set with kubectl, and counts the requests and the sessions that it costs.
.DESCRIPTION
Needs kubectl, a built module, and Pods that this machine reaches, as on the test cluster. The servers have Consul's default timers.
The row 'Chart' also needs helm, and HashiCorp's chart. Its init container gets the same images, so replace its command with one that they can run.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [Parameter(Mandatory)] [string] $NewImage,
    [int] $Replicas = 3,
    [string] $Chart,
    [ValidateSet('kubectl', 'Restart', 'Image', 'Reload', 'Resize', 'NewPods', 'Chart')]
    [string[]] $Way = ('kubectl', 'Restart', 'Image', 'Reload', 'Resize', 'NewPods' + ($Chart ? 'Chart' : @())),
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$ConfirmPreference = 'None'
Import-Module "$PSScriptRoot/../../ConsulPets.psd1"
$set = @{ Name = 'consul'; KubeConfig = $KubeConfig; Namespace = "bench-$(Get-Random)" }
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $set.Namespace
$ways = @{
    kubectl = { kubectl @kubectl rollout restart statefulset/consul; kubectl @kubectl rollout status statefulset/consul }
    Restart = { Update-ConsulPetSet @set -ServerConfig @{ limits = @{ kv_max_value_size = 1000000 } } }
    Image = { Update-ConsulPetSet @set -Image $NewImage }
    Reload = { Update-ConsulPetSet @set -ServerConfig @{ log_level = 'debug' } }
    Resize = { Update-ConsulPetSet @set -Resources @{ requests = @{ cpu = '200m'; memory = '256Mi' } } }
    NewPods = { Update-ConsulPetSet @set -Label @{ round = '2' } }
    Chart = { Update-ConsulPetSet @set }
}

# Replaces the set with a release whose upgrade waits: new images for Consul and the init container, and a new setting.
function Initialize-Chart {
    Remove-ConsulPetSet @set -PurgeVolumes -Wait -ErrorAction Ignore
    $values = "global.name=chart,connectInject.enabled=false,server.replicas=$Replicas,server.storage=1Gi,server.affinity=null"
    $null = helm @kubectl install chart $Chart --set "$values,global.image=$Image,global.imageK8S=$Image"
    $set.Name = 'chart-server'
    $null = Wait-ConsulPetSet @set -For Stable
    $values = "server.updatePartition=99,global.image=$NewImage,global.imageK8S=$NewImage"
    $null = helm @kubectl upgrade chart $Chart --reuse-values --set $values --set-literal 'server.extraConfig={"limits":{"kv_max_value_size":1000000}}'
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
    while ($run.Service -and -not $run.IsOver) {
        foreach ($kind in $clients.Keys) {
            # .NET repeats a request without content if its connection closes.
            $request = [Net.Http.HttpRequestMessage]@{ RequestUri = "http://$($run.Service):8500/v1/kv/none"; Content = [Net.Http.StringContent]::new(' ') }
            $clients[$kind].SendAsync($request).Result.StatusCode -eq 404 ? 'answered' : $kind
        }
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
    $null = New-ConsulPetSet @set -Image $Image -Replicas $Replicas -StorageSize 1Gi -Wait
    foreach ($name in $Way) {
        if ($name -eq 'Chart') { Initialize-Chart }

        # A rollout waits until all servers have been healthy for 10 s.
        Start-Sleep -Seconds 10
        $run = [hashtable]::Synchronized(@{ Way = $name; Addresses = (Get-ConsulPetSet @set | Get-ConsulPet).PodIP; Clock = [Diagnostics.Stopwatch]::StartNew() })
        $run.Service = $name -eq 'Chart' ? $null : (kubectl @kubectl get service consul-client --output 'jsonpath={.spec.clusterIP}')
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
        $fewer = (1..($samples.Count - 1)).Where({ $samples[$_ - 1].Voters -lt $Replicas })
        $stored = [Collections.Generic.HashSet[string]][string[]](Invoke-RestMethod "http://$($run.Addresses[0]):8500/v1/kv/$name/?keys" -NoProxy)
        [pscustomobject]@{
            Way = $name
            Command = $command.TotalSeconds
            FewerVoters = [double]($fewer.ForEach({ $samples[$_].Time - $samples[$_ - 1].Time }) | Measure-Object -Sum).Sum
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
