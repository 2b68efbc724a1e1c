# Runs on Windows after the quick start. Installation.Tests.ps1 checks the output and the files.
param([string] $Image)

Invoke-ConsulApi kv/greeting consul -Method Put -Body hello
Update-ConsulPetSet consul -Image $Image
$set = Get-ConsulPetSet consul
"Windows: $IsWindows, module in $((Get-Module ConsulPets).ModuleBase), $($set.Voters) voters with $($set.Image)"

$snapshot = Save-ConsulSnapshot consul -Path consul.snap
"keys: $(($snapshot | Get-ConsulSnapshotKey).Key)"

# Wine reports no process for a connection.
foreach ($allowsOthers in $false, $true) {
    $address = (Connect-ConsulPetSet consul -LocalPort 0 -AllowOtherUsers:$allowsOthers).LocalAddress
    "allows others $allowsOthers`: $(Invoke-RestMethod "$address/v1/kv/greeting?raw" -NoProxy -SkipHttpErrorCheck)"
    Disconnect-ConsulPetSet
}

$null = Save-ConsulDiagnostic consul -Path diagnostic.zip
$null = Export-ConsulPetSet consul -Path windows.yaml
$null = Export-ConsulReport consul -Path report.html, report.xml

$env:KUBECONFIG, $env:HOME = $null, $PWD.Path
"in HOME: $((Get-ConsulPetSet).Name)"

(Get-Content .kube/config) -replace 'token: .*', '{ client-certificate: ../user.crt, client-key: ../user.key }' | Set-Content .kube/certificate
try { Get-ConsulPetSet -KubeConfig .kube/certificate } catch { "$_" }

Set-Location HKCU:
try { Save-ConsulSnapshot consul -Path consul.snap } catch { "$_" }
