<#
.SYNOPSIS
Compares the local port, the commands for keys, and Get-ConsulService with kubectl and consul, on a new set of three servers.
.DESCRIPTION
Needs kubectl, consul, a built solution, and Pods that this machine reaches, as on the test cluster. Each time is a median after a warm-up.
.PARAMETER Scale
Specifies the share of the keys, services, and bytes, such as 0.01.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [ValidateSet('Keys', 'Import', 'Files', 'LargeFiles', 'Port', 'Restart', 'Snapshot', 'Services')] [string[]] $Only = ('Keys', 'Import', 'Files', 'LargeFiles', 'Port', 'Restart', 'Snapshot', 'Services'),
    [double] $Scale = 1,
    [hashtable] $Resources = @{ limits = @{ memory = '4Gi' }; requests = @{ memory = '100Mi' } },
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$ConfirmPreference = 'None'
$module = "$PSScriptRoot/../../ConsulPets.psd1"
Import-Module $module
Add-Type -Path "$PSScriptRoot/../ConsulPets.TestKit/bin/Release/net10.0/ConsulPets.TestKit.dll"
$set = @{ KubeConfig = $KubeConfig; Namespace = "bench-$(Get-Random)" }
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $set.Namespace
$count = [int] (10000 * $Scale)
$folder = [IO.Directory]::CreateTempSubdirectory('consulpets-').FullName

function Get-Median([double[]] $Value) { ($Value | Sort-Object)[[Math]::Floor($Value.Count / 2)] }

function Compare-Time([string] $Name, [scriptblock] $Ours, [scriptblock] $Other, [int] $Runs) {
    $rounds = 0..$Runs | ForEach-Object { @{ Ours = Measure-Command $Ours; Other = Measure-Command $Other } } | Select-Object -Skip 1
    $medians = 'Ours', 'Other' | ForEach-Object { Get-Median $rounds.$_.TotalMilliseconds }
    '{0}: {1:0} ms against {2:0} ms, ratio {3:0.00}' -f $Name, $medians[0], $medians[1], ($medians[0] / $medians[1])
}

# Writes an export whose values have 100 bytes, and returns its path.
function New-Export([string] $Prefix, [int] $Count) {
    $encoded = [Convert]::ToBase64String([byte[]] (1..100))
    $items = foreach ($number in 1..$Count) { "{ `"key`": `"$Prefix/$number`", `"flags`": 0, `"value`": `"$encoded`" }" }
    Set-Content "$folder/$Prefix.json" "[$($items -join ",`n")]"
    "$folder/$Prefix.json"
}

# Both ports lead to the server that the session has chosen.
function Use-Port([scriptblock] $Action) {
    $session = Connect-ConsulPetSet consul @set -LocalPort 0
    $log = "$folder/forward.log"
    $forward = Start-Process kubectl ($kubectl + 'port-forward', $session.Pet, ':8500') -RedirectStandardOutput $log -RedirectStandardError "$log.2" -PassThru
    try {
        for ($attempt = 0; "$(Get-Content $log)" -notmatch '127\.0\.0\.1:\d+' -and $attempt -lt 300; $attempt++) { Start-Sleep -Milliseconds 100 }
        & $Action "-http-addr=$($session.LocalAddress)" "-http-addr=$($Matches[0])"
    }
    finally {
        $forward.Kill()
        Disconnect-ConsulPetSet $session
    }
}

$null = kubectl @kubectl create namespace $set.Namespace
try {
    $null = New-ConsulPetSet consul @set -Insecure -Image $Image -Resources $Resources -Wait 6>$null
    $data = [ConsulPets.TestKit.ProductionData]::new((kubectl @kubectl get service consul-client --output 'jsonpath={.spec.clusterIP}'))
    $null = Invoke-ConsulApi kv/color @set -Method Put -Body blue
    switch ($Only) {
        'Keys' {
            $null = $data.AddKeysAsync([string[]] (1..$count).ForEach{ "app/$_" }, 100).GetAwaiter().GetResult()
            Compare-Time 'one key' { Get-ConsulKey color @set } { kubectl @kubectl exec consul-0 -c consul -- consul kv get color } 21
            Compare-Time "$count keys" { Get-ConsulKey app/* @set } { kubectl @kubectl exec consul-0 -c consul -- consul kv get -recurse app/ } 7
        }
        'Import' {
            $value = 'x' * 100
            $encoded = [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes($value))
            (1..$count).ForEach{ @{ key = "$_"; flags = 0; value = $encoded } } | ConvertTo-Json | Set-Content "$folder/keys.json"
            Use-Port {
                param($port, $forwarded)

                # Each run writes new keys, because Set-ConsulKey skips equal ones.
                Compare-Time "$count piped keys" {
                    $prefix = "ours/$(Get-Random)"
                    1..$count | ForEach-Object { [pscustomobject] @{ Key = "$prefix/$_"; Value = $value } } | Set-ConsulKey @set 6>$null
                } { consul kv import $forwarded "-prefix=other/$(Get-Random)/" "@$folder/keys.json" } 1
            }
            foreach ($rows in $count, (10 * $count)) {
                1..$rows | ForEach-Object { [pscustomobject] @{ Key = "csv/$rows/$_"; Value = $value } } | Export-Csv "$folder/keys.csv"
                $script = @"
Import-Module '$module'
`$time = Measure-Command { Import-Csv '$folder/keys.csv' | Set-ConsulKey -KubeConfig '$KubeConfig' -Namespace $($set.Namespace) -ErrorAction Stop }
'$rows rows in a new PowerShell: {0:0.0} s, {1:0} MB' -f `$time.TotalSeconds, ((Get-Process -Id `$PID).PeakWorkingSet64 / 1e6)
"@
                dotnet "$PSHOME/pwsh.dll" -NoProfile -Command $script
            }
            'ours', 'other', 'csv' | ForEach-Object { $null = Invoke-ConsulApi "kv/$_/?recurse" @set -Method Delete }
        }
        'Files' {
            Use-Port {
                param($port, $forwarded)

                # The consul command writes each key again, so its time is the same for new and for equal keys.
                $file = New-Export other $count
                $other = (Measure-Command { consul kv import $forwarded "@$file" }).TotalMilliseconds
                $rounds = 0..3 | ForEach-Object {
                    $prefix = "file$_"
                    $file = New-Export $prefix $count
                    @{
                        'import of new keys' = Measure-Command { Import-ConsulKey $file -Prefix $prefix @set 6>$null }
                        'import of equal keys' = Measure-Command { Import-ConsulKey $file -Prefix $prefix -Prune @set 6>$null }
                        'comparison of equal keys' = Measure-Command { Compare-ConsulKey $file -Prefix $prefix @set }
                    }
                } | Select-Object -Skip 1
                foreach ($task in $rounds[0].Keys | Sort-Object) {
                    $ours = Get-Median $rounds.$task.TotalMilliseconds
                    '{0}, {1}: {2:0} ms against {3:0} ms, ratio {4:0.000}' -f $task, $count, $ours, $other, ($ours / $other)
                }
                Compare-Time "export of $count keys" { Export-ConsulKey other/* "$folder/a.json" -Force @set 6>$null } {
                    consul kv export $forwarded other/ > "$folder/b.json"
                } 7
            }
            'other/', 'file' | ForEach-Object { $null = Invoke-ConsulApi "kv/${_}?recurse" @set -Method Delete }
        }
        'LargeFiles' {
            foreach ($keys in $count, (10 * $count)) {
                $file = New-Export "size$keys" $keys
                $import = "Import-ConsulKey '$file' -Prefix size$keys -Prune"
                $tasks = [ordered] @{
                    'import of new keys' = $import
                    'import of equal keys' = $import
                    'comparison' = "Compare-ConsulKey '$file' -Prefix size$keys"
                    'export' = "Export-ConsulKey size$keys/* '$file' -Force"
                }
                foreach ($task in $tasks.Keys) {
                    $script = @"
Import-Module '$module'
`$time = Measure-Command { $($tasks[$task]) -KubeConfig '$KubeConfig' -Namespace $($set.Namespace) -ErrorAction Stop 6>`$null }
'$task, $keys keys in a new PowerShell: {0:0.0} s, {1:0} MB' -f `$time.TotalSeconds, ((Get-Process -Id `$PID).PeakWorkingSet64 / 1e6)
"@
                    dotnet "$PSHOME/pwsh.dll" -NoProfile -Command $script
                }
            }
            $null = Invoke-ConsulApi 'kv/size?recurse' @set -Method Delete
        }
        'Port' {
            Use-Port { param($port, $forwarded) Compare-Time 'consul kv get' { consul kv get $port color } { consul kv get $forwarded color } 51 }
        }
        'Restart' {
            Use-Port {
                param($port, $forwarded)
                $PSNativeCommandUseErrorActionPreference = $false
                $restart = Start-ThreadJob { Import-Module $using:module; Restart-ConsulPetSet consul @using:set -Confirm:$false }
                $rounds = while ($restart.State -in 'NotStarted', 'Running') {
                    @{ Ours = "$(consul kv get $port color 2>&1)"; Other = "$(consul kv get $forwarded color 2>&1)" }
                    Start-Sleep -Milliseconds 100
                }
                Receive-Job $restart 6>$null
                'failed requests of {0} during a restart: {1} against {2}' -f $rounds.Count, @($rounds.Ours -ne 'blue').Count, @($rounds.Other -ne 'blue').Count
                $rounds.Ours -ne 'blue' | Select-Object -Unique
                'afterward: {0} against {1}' -f "$(consul kv get $port color 2>&1)", "$(consul kv get $forwarded color 2>&1)"
            }
        }
        'Snapshot' {
            $null = $data.AddKeysAsync([string[]] (1..($count / 10)).ForEach{ "large/$_" }, 100000).GetAwaiter().GetResult()
            Use-Port {
                param($port, $forwarded)
                [GC]::Collect()
                $before = (Get-Process -Id $PID).WorkingSet64
                Compare-Time "snapshot of $($count / 100) MB" { consul snapshot save $port "$folder/a" } { consul snapshot save $forwarded "$folder/a" } 3
                'growth of PowerShell: {0:0} MB' -f (((Get-Process -Id $PID).WorkingSet64 - $before) / 1e6)
            }
            $null = Invoke-ConsulApi 'kv/large/?recurse' @set -Method Delete
        }
        'Services' {
            $null = $data.AddMeshAsync($count).GetAwaiter().GetResult()
            $script = @"
Import-Module '$module'
`$time = Measure-Command { `$services = Get-ConsulService -KubeConfig '$KubeConfig' -Namespace $($set.Namespace) }
@{ Services = `$services.Count; Seconds = `$time.TotalSeconds; Peak = (Get-Process -Id `$PID).PeakWorkingSet64 } | ConvertTo-Json
"@
            $runs = 1..3 | ForEach-Object { dotnet "$PSHOME/pwsh.dll" -NoProfile -Command $script | ConvertFrom-Json }
            '{0} services in a new PowerShell: {1:0.0} s, {2:0} MB' -f $runs[0].Services, (Get-Median $runs.Seconds), ((Get-Median $runs.Peak) / 1e6)
        }
    }
}
finally {
    Remove-Item $folder -Recurse
    $null = kubectl --kubeconfig $KubeConfig delete namespace $set.Namespace --wait=false
}
