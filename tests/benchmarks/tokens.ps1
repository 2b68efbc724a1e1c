<#
.SYNOPSIS
Compares Get-ConsulToken with consul acl token list through kubectl port-forward, on a new set of three servers.
.DESCRIPTION
Needs kubectl, consul, a built solution, and Pods that this machine reaches, as on the test cluster. The tokens share 100 policies. Each time is a median after a warm-up.
#>
param(
    [Parameter(Mandatory)] [string] $Image,
    [int] $Count = 20000,
    [int] $Runs = 5,
    [ValidateNotNullOrEmpty()] [string] $KubeConfig = ($env:CONSULPETS_TEST_KUBECONFIG ?? $(throw 'Specify -KubeConfig.'))
)

$ErrorActionPreference = 'Stop'
$PSNativeCommandUseErrorActionPreference = $true
$module = "$PSScriptRoot/../../ConsulPets.psd1"
Import-Module $module
$set = @{ KubeConfig = $KubeConfig; Namespace = "bench-$(Get-Random)" }
$kubectl = '--kubeconfig', $KubeConfig, '--namespace', $set.Namespace
$log = New-TemporaryFile
$http = [Net.Http.HttpClient]::new()

function Send-Batch([string] $Path, [hashtable[]] $Body) {
    $requests = $Body.ForEach{ $http.PutAsync("v1/acl/$Path", [Net.Http.StringContent]::new((ConvertTo-Json $_ -Depth 3))) }
    $requests.ForEach{ $_.GetAwaiter().GetResult().EnsureSuccessStatusCode().Dispose() }
}

$null = kubectl @kubectl create namespace $set.Namespace
try {
    $null = New-ConsulPetSet consul @set -Image $Image -Insecure -Acl -Resources @{ limits = @{ memory = '4Gi' }; requests = @{ memory = '100Mi' } } -Wait 6>$null
    $leader = Get-ConsulPet @set | Where-Object RaftRole -EQ Leader
    $token = kubectl @kubectl get secret consul-token --output 'go-template={{.data.token | base64decode}}'
    $http.BaseAddress = "http://$($leader.PodIP):8500"
    $http.DefaultRequestHeaders.Add('X-Consul-Token', $token)
    Send-Batch policy (0..99).ForEach{ @{ Name = "team-$_"; Rules = "key_prefix `"team-$_/`" { policy = `"write`" }" } }
    for ($first = 0; $first -lt $Count; $first += 100) {
        Send-Batch token (0..99).ForEach{ @{ Description = "application $($first + $_)"; Policies = @(@{ Name = "team-$_" }) } }
    }

    $forward = Start-Process kubectl ($kubectl + 'port-forward', $leader.Name, ':8500') -RedirectStandardOutput $log -PassThru
    for ($attempt = 0; "$(Get-Content $log)" -notmatch '127\.0\.0\.1:\d+' -and $attempt -lt 300; $attempt++) { Start-Sleep -Milliseconds 100 }
    $address = $Matches[0]
    $env:CONSUL_HTTP_TOKEN = $token
    $rounds = 0..$Runs | ForEach-Object {
        @{ Ours = Measure-Command { Get-ConsulToken @set }; Other = Measure-Command { consul acl token list "-http-addr=$address" >$null } }
    } | Select-Object -Skip 1
    $medians = 'Ours', 'Other' | ForEach-Object { @($rounds.$_.TotalMilliseconds | Sort-Object)[[Math]::Floor($Runs / 2)] }
    '{0} tokens: {1:0} ms against {2:0} ms, ratio {3:0.00}' -f $Count, $medians[0], $medians[1], ($medians[0] / $medians[1])

    dotnet "$PSHOME/pwsh.dll" -NoProfile -Command @"
Import-Module '$module'
`$time = Measure-Command { `$tokens = Get-ConsulToken -KubeConfig '$KubeConfig' -Namespace $($set.Namespace) }
'in a new PowerShell: {0:0.0} s, {1:0} MB' -f `$time.TotalSeconds, ((Get-Process -Id `$PID).PeakWorkingSet64 / 1e6)
"@
}
finally {
    $env:CONSUL_HTTP_TOKEN = $null
    if ($forward) { $forward.Kill() }
    $http.Dispose()
    Remove-Item $log
    $null = kubectl --kubeconfig $KubeConfig delete namespace $set.Namespace --wait=false
}
