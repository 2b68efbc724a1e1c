# Counts the voters that respond and know a leader. Autopilot would miss a stop of a second.
$monitor = {
    param($run, $http, $interval = 100)
    while (-not $run.IsOver) {
        $time = $run.Clock.Elapsed.TotalSeconds
        $requests = @{}
        $run.Addresses.ForEach({ $requests[$_] = $http.GetStringAsync("http://${_}:8500/v1/operator/raft/configuration?stale") })
        $known = $requests.Keys.Where({ $requests[$_].Result -match '"Leader": ?true' })
        $peers = $known.ForEach({ ($requests[$_].Result | ConvertFrom-Json).Servers })
        $run.Addresses = $peers ? @($peers.Address -replace ':\d+$' | Sort-Object -Unique) : $run.Addresses
        @{ Time = $time; Voters = $known.Where({ "${_}:8300" -in $peers.Where({ $_.Voter }).Address }).Count }
        Start-Sleep -Milliseconds $interval
    }
}

$http = [Net.Http.HttpClient]::new([Net.Http.HttpClientHandler]@{ UseProxy = $false })
$http.Timeout = [timespan]::FromSeconds(1)

# Returns the seconds in which the monitor has seen fewer voters than servers.
function Measure-MissingVoter($Samples, $Replicas) {
    $fewer = (1..($Samples.Count - 1)).Where({ $Samples[$_ - 1].Voters -lt $Replicas })
    [double]($fewer.ForEach({ $Samples[$_].Time - $Samples[$_ - 1].Time }) | Measure-Object -Sum).Sum
}
