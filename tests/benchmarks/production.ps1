<#
.SYNOPSIS
Shows what each command costs a large set with constant writes: the time, the memory of PowerShell, and the growth of the servers.
.DESCRIPTION
Needs kubectl, a built solution, and the test cluster, whose servers are processes of this machine. Each command runs once, in a new PowerShell.
.PARAMETER Data
Mesh is 10,000 Pods, each with a service, a proxy, and two checks, and 1,000 intentions. Store is 250,000 keys of 4 kB.
.PARAMETER Scale
Specifies the share of this data, such as 0.1.
.PARAMETER Only
Specifies a regular expression that selects rows by their names.
.PARAMETER Reads
Runs reads.ps1 on the busy set instead of the commands of this script.
.PARAMETER Module
Specifies the manifests of the modules that run each command.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [Parameter(Mandatory)] [string] $NewImage,
    [ValidateSet('Mesh', 'Store')] [string] $Data = 'Mesh',
    [double] $Scale = 1,
    [string] $MemoryLimit = '4Gi',
    [string] $Only = '.',
    [switch] $Reads,
    [string[]] $Module = "$PSScriptRoot/../../ConsulPets.psd1",
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
Import-Module $Module[0]
Add-Type -Path "$PSScriptRoot/../ConsulPets.TestKit/bin/Release/net10.0/ConsulPets.TestKit.dll"
$namespace = "bench-$(Get-Random)"
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $namespace
$commands = [ordered]@{
    'checks' = 'Test-ConsulPetSet consul'
    'one service' = 'Test-ConsulService shop-service-0 -From shop-service-1'
    'preview of a restart' = 'Restart-ConsulPetSet consul -WhatIf'
    'preview of an update' = 'Update-ConsulPetSet consul $image -WhatIf'
    'deep checks' = 'Test-ConsulPetSet consul -Deep'
    'page' = 'Get-ConsulDiagnostic consul'
    'search' = 'Find-StalePet consul -Kind All -SingleCluster -IntervalSeconds 2'
    'snapshot' = 'Save-ConsulSnapshot consul data.snap -Force'
    'other reads' = {
        Get-ConsulPetSet; Get-ConsulPet; Get-ConsulMember; Get-ConsulRaftPeer; Get-ConsulAutopilot; Get-ConsulDatacenter; Get-ConsulPetEndpoint
        Get-ConsulRevision; Get-ConsulBackup; Get-ConsulServerCertificate; Get-ConsulPetLog consul -Tail 10; Export-ConsulPetSet consul
        Compare-ConsulPetSet consul; Test-ConsulQuorum consul; Assert-ConsulPetSet consul; Wait-ConsulPetSet consul; Watch-ConsulPetSet consul Stable
        Export-ConsulReport consul report.html; Save-ConsulDiagnostic consul; Invoke-ConsulApi status/leader consul
    }
    'other snapshots' = { Measure-ConsulSnapshot; Compare-ConsulSnapshot data.snap; Test-ConsulSnapshot data.snap; Test-ConsulUpgrade consul $image }
    'other previews' = {
        $WhatIfPreference = $true
        Update-ConsulPetSet consul $image; Undo-ConsulPetSet consul; Resize-ConsulPetSet consul 1; Suspend-ConsulPetSet consul; Resume-ConsulPetSet consul
        Restart-ConsulPet consul-1; Reset-ConsulPet consul-1; Move-ConsulLeader consul; Protect-ConsulPetSet consul -Gossip; Repair-ConsulQuorum consul
        Restore-ConsulSnapshot data.snap consul; Restore-ConsulSnapshot data.snap consul -Key 'churn/*'; Import-ConsulPetSet consul
        Update-ConsulCA consul; Update-ConsulGossipKey consul; Update-ConsulServerCertificate consul; Enable-ConsulBackup consul
        Disable-ConsulBackup consul; Set-ConsulAutopilot -MaxTrailingLogs 500; Remove-ConsulPetSet consul
    }
    'transfer' = 'Move-ConsulLeader consul'
    'new image' = 'Update-ConsulPetSet consul $image'
    'data after the new image' = 'Test-ConsulPetSet consul -Deep'
    'new Pods that lose the guard' = 'Update-ConsulPetSet consul -StartGuard:$false'
    'new image without the guard' = "Update-ConsulPetSet consul $Image -StartGuard:`$false"
    'data without the guard' = 'Test-ConsulPetSet consul -Deep'
    'kubectl' = "kubectl $kubectl rollout restart statefulset/consul; kubectl $kubectl rollout status statefulset/consul"
}

# Returns a figure of a process in MiB, or 0 if the process has ended.
function Get-Memory([int] $Id, [string] $Field) {
    try { [int]([long][regex]::Match([IO.File]::ReadAllText("/proc/$Id/status"), "${Field}:\s*(\d+)").Groups[1].Value / 1KB) }
    catch { 0 }
}

function Get-ServerStatus {
    (kubectl @kubectl get pods --output json | ConvertFrom-Json).items.Where{ $_.metadata.name -match '^consul-\d$' }.status
}

function Measure-Cost([string] $Manifest, [string] $Command) {
    $script = @"
`$image = '$NewImage'
`$ConfirmPreference = 'None'
`$PSDefaultParameterValues = @{ '*:KubeConfig' = '$KubeConfig'; '*:Namespace' = '$namespace' }
Import-Module '$(Convert-Path $Manifest)'
`$checks = @(& { $($commands[$Command]) }).Where{ `$_.Result -in 'Warning', 'Failed', 'Unknown' }
`$checks.Detail
Set-Content result.txt (`$checks.ForEach{ `$_.Name + ' ' + `$_.Result } + @(`$Error.FullyQualifiedErrorId -replace ',.*'))
"@
    Set-Content "$folder/command.ps1" $script
    Set-Content "$folder/result.txt" 'did not end'
    $addresses = (Get-ServerStatus).podIP.ForEach{ [regex]::Escape($_) } -join '|'
    $before = @{}
    (Get-Process consul).Where{ $_.CommandLine -match "-bind=($addresses)\b" }.ForEach{ $before[$_.Id] = Get-Memory $_.Id RssAnon }
    $own = $growth = $peak = 0
    $killed = [Collections.Generic.HashSet[string]]::new()
    $reading = [Threading.CancellationTokenSource]::new()
    $reads = $production.ReadAsync($reading.Token)
    $clock = [Diagnostics.Stopwatch]::StartNew()
    $shell = Start-Process dotnet "`"$PSHOME/pwsh.dll`" -NoProfile -NonInteractive command.ps1" -WorkingDirectory $folder -RedirectStandardOutput "$folder/output.txt" -PassThru
    try {
        for ($sample = 1; -not $shell.WaitForExit(250) -and $clock.Elapsed.TotalMinutes -lt 25; $sample++) {
            $own = [Math]::Max($own, (Get-Memory $shell.Id VmHWM))
            foreach ($server in $before.Keys) {
                $now = Get-Memory $server RssAnon
                $peak = [Math]::Max($peak, $now)
                $growth = [Math]::Max($growth, $now - $before[$server])
            }

            # A new Pod does not show that its predecessor was killed.
            if ($sample % 20 -eq 0) { $killed.UnionWith([string[]]@(Get-Killed)) }
        }
    }
    finally {
        $reading.Cancel()
        $shell.Kill()
    }

    $seconds = [Math]::Round($clock.Elapsed.TotalSeconds, 1)
    $killed.UnionWith([string[]]@(Get-Killed))
    Get-Content "$folder/output.txt" | Write-Information
    [pscustomobject]@{
        Version = (Import-PowerShellDataFile $Manifest).ModuleVersion
        Command = $Command
        Seconds = $seconds
        OwnMiB = $own
        GrowthMiB = $growth
        PeakMiB = $peak
        Killed = $killed.Count
        FailedReads = $reads.Result
        Findings = @(Get-Content "$folder/result.txt") -ne '' -join ', '
    }
}

function Get-Killed {
    (Get-ServerStatus).containerStatuses.ForEach{ $_.state.terminated, $_.lastState.terminated }.Where{ $_.reason -eq 'OOMKilled' }.ForEach('containerID')
}

$ending = [Threading.CancellationTokenSource]::new()
$folder = [IO.Directory]::CreateTempSubdirectory('consulpets-').FullName
$churn = $null
$null = kubectl @kubectl create namespace $namespace
try {
    $resources = @{ requests = @{ cpu = '100m'; memory = '128Mi' }; limits = @{ memory = $MemoryLimit } }
    $null = New-ConsulPetSet consul -KubeConfig $KubeConfig -Namespace $namespace -Image $Image -Insecure -StorageSize 10Gi -Resources $resources -Wait
    $production = [ConsulPets.TestKit.ProductionData]::new((kubectl @kubectl get service consul-client --output 'jsonpath={.spec.clusterIP}'))
    if (-not $Reads -and 'preview of an update' -match $Only) {
        Measure-Cost $Module[0] 'preview of an update' | ForEach-Object { $_.Command += ', before the set has data'; $_ }
    }

    $pods = $Data -eq 'Mesh' ? [int](10000 * $Scale) : 0
    $production.AddMeshAsync($pods).Wait()
    if ($Data -eq 'Store') {
        $production.AddKeysAsync([string[]](1..(250000 * $Scale)).ForEach{ "vault/logical/$([guid]::NewGuid())" }, 4KB).Wait()
    }

    $churn = $production.ChurnAsync($pods, $ending.Token)
    if ($Reads) {
        return & "$PSScriptRoot/reads.ps1" -Namespace $namespace -Name consul -Runs 1 -Only $Only -KubeConfig $KubeConfig
    }

    foreach ($command in $commands.Keys -match $Only) {
        foreach ($manifest in $Module) {
            Measure-Cost $manifest $command
        }
    }
}
finally {
    $ending.Cancel()
    if ($churn) { Write-Information "$($churn.Result) writes failed." }
    Remove-Item $folder -Recurse
    $null = kubectl @kubectl delete namespace $namespace --wait=false
}
