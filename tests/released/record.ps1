<#
.SYNOPSIS
Records what a released version of the module stores in a cluster and in files.
.DESCRIPTION
Runs the released module on the cluster of KUBECONFIG (see tests/cluster). Each situation has a namespace of its own. A situation is recorded twice: before
its last command, and after this command was killed. StoredSituation replays it.
#>
param(
    [Parameter(Mandatory)] [string] $Module,
    [Parameter(Mandatory)] [string] $Folder,
    [string] $Image = 'hashicorp/consul:1.8.7',
    [string[]] $Only = '*'
)
$ErrorActionPreference = 'Stop'
$ConfirmPreference = 'None'
Import-Module $Module
$Folder = (New-Item -ItemType Directory -Force $Folder).FullName
$kinds = 'configmaps,secrets,serviceaccounts,services,poddisruptionbudgets,cronjobs,statefulsets,daemonsets'

# Short timers, and no WAN pool, so that the tests are fast.
$fast = @{
    ports = @{ serf_wan = -1 }
    performance = @{ leave_drain_time = '100ms' }
    autopilot = @{ server_stabilization_time = '1s' }
}

function Read-Items($Namespace) {
    $items = (kubectl get $kinds --namespace $Namespace --output json | ConvertFrom-Json -AsHashtable -Depth 99).items
    foreach ($item in $items | Where-Object { $_.metadata.name -notin 'default', 'kube-root-ca.crt' }) {
        'namespace', 'uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'ownerReferences', 'finalizers' |
            ForEach-Object { $item.metadata.Remove($_) }
        $item.Remove('status')
        if ($item.kind -eq 'Service') { $item.spec.Remove('ipFamilies') }
        if ($item.kind -eq 'Service' -and $item.spec.clusterIP -ne 'None') { $item.spec.Remove('clusterIP'); $item.spec.Remove('clusterIPs') }
        $item
    }
}

function Read-Servers($Namespace) {
    $servers = [ordered]@{}
    foreach ($pet in Get-ConsulPet -PetSet consul -Namespace $Namespace) {
        $servers[$pet.Name] = [ordered]@{
            uid = kubectl get pod $pet.Name --namespace $Namespace --output 'jsonpath={.metadata.uid}'
            nodeId = $pet.NodeId
            claim = $pet.Volume ? (kubectl get persistentvolumeclaim $pet.Volume --namespace $Namespace --output 'jsonpath={.metadata.uid}') : $null
        }
    }
    $servers
}

# Runs a command in a process of its own, and kills it when the condition holds.
function Invoke-Killed($Command, $Namespace, $Condition) {
    $script = "`$ConfirmPreference = 'None'; `$ProgressPreference = 'SilentlyContinue'; Import-Module '$Module'; $Command -Namespace $Namespace"
    $encoded = [Convert]::ToBase64String([Text.Encoding]::Unicode.GetBytes($script))
    $process = Start-Process dotnet "$PSHOME/pwsh.dll", '-NoProfile', '-EncodedCommand', $encoded -PassThru
    try {
        while (-not (& $Condition)) {
            if ($process.HasExited) { throw "'$Command' ended before the condition was met." }
            Start-Sleep -Milliseconds 50
        }
    }
    finally {
        $process.Kill()
        $process.WaitForExit()
    }
}

function Save-Situation($Name, $Create, $Killed, $Condition, $Files) {
    if (-not ($Only | Where-Object { $Name -like $_ })) { return }
    $namespace = "record-$Name-$(Get-Random -Maximum 9999)"
    kubectl create namespace $namespace | Out-Null
    try {
        & $Create | Out-Null
        Wait-ConsulPetSet consul -Namespace $namespace -For Stable | Out-Null
        $situation = [ordered]@{ command = $Killed; servers = Read-Servers $namespace; before = @(Read-Items $namespace) }
        if ($Files) { & $Files | Out-Null }
        if ($Killed) {
            Invoke-Killed $Killed $namespace $Condition
            $pods = kubectl get pods --namespace $namespace --output json | ConvertFrom-Json -AsHashtable
            $uids = $pods.items.metadata.uid
            $situation.replaced = @($situation.servers.Keys | Where-Object { $situation.servers[$_].uid -notin $uids })
            $earlier = $situation.before | ForEach-Object { $_ | ConvertTo-Json -Depth 99 -Compress }
            $situation.after = @(Read-Items $namespace | Where-Object { ($_ | ConvertTo-Json -Depth 99 -Compress) -notin $earlier })
            if (-not $situation.after) { throw "'$Killed' had stored nothing when it was killed. Correct the condition of the situation '$Name'." }
        }
        $situation | ConvertTo-Json -Depth 99 | Set-Content (Join-Path $Folder "$Name.json")
        "$Name"
    }
    finally {
        kubectl delete namespace $namespace --wait=false | Out-Null
    }
}

function Get-Set { kubectl get statefulset consul --namespace $namespace --output json | ConvertFrom-Json -AsHashtable -Depth 99 }
function Get-Secret($Name) { kubectl get secret $Name --namespace $namespace --output json | ConvertFrom-Json -AsHashtable -Depth 99 }
function Test-Operation { 'consulpets.io/operation' -in (Get-Set).metadata.annotations.Keys }
function Test-Replaced([int] $Count) {
    $pods = (kubectl get pods --namespace $namespace --output json | ConvertFrom-Json -AsHashtable -Depth 99).items
    # The Pod that checks a new image is not a server.
    $servers = $pods | Where-Object { $_.metadata.name -in $situation.servers.Keys }
    $new = @($servers | Where-Object { $_.metadata.uid -notin $situation.servers.Values.uid -and $_.status.conditions.Where({ $_.type -eq 'Ready' }).status -eq 'True' })
    $new.Count -ge $Count
}

$common = @{ Image = $Image; StorageSize = '1Gi'; ServerConfig = $fast; Wait = $true }
# Versions before 0.11 have no -Insecure.
$new = { New-ConsulPetSet consul -Namespace $namespace -Secure:$false @common }
$secure = { New-ConsulPetSet consul -Namespace $namespace -Secure @common }

Save-Situation open $new -Files {
    Export-ConsulPetSet consul -Namespace $namespace -Path (Join-Path $Folder export.yaml)
    if (Get-Command Save-ConsulSnapshot -ErrorAction Ignore) {
        kubectl exec consul-0 --namespace $namespace -- consul kv put app/name shop
        if ($LASTEXITCODE) { throw 'Cannot write the key for the snapshot.' }
        Save-ConsulSnapshot consul -Namespace $namespace -Path (Join-Path $Folder snapshot.snap)
    }
}
Save-Situation daemonset { New-ConsulPetSet consul -Namespace $namespace -Kind DaemonSet -Secure:$false -Image $Image -ServerConfig $fast -Wait }
Save-Situation server-config { & $new; Update-ConsulPetSet consul -Namespace $namespace -ServerConfig @{ log_level = 'DEBUG' } }
Save-Situation suspended $new 'Suspend-ConsulPetSet consul' { (Get-Set).spec.replicas -eq 0 }
Save-Situation restart $secure 'Restart-ConsulPetSet consul' { Test-Replaced 1 }
Save-Situation restart-one $new 'Restart-ConsulPet consul-1 -PetSet consul -Wait' { Test-Operation }
$replace = (Get-Command Update-ConsulPetSet).Parameters.ReplacePods ? ' -ReplacePods' : ''
Save-Situation update $new "Update-ConsulPetSet consul -Image $Image-b$replace" { Test-Replaced 1 }
Save-Situation shrink { New-ConsulPetSet consul -Namespace $namespace -Replicas 5 -Secure:$false @common } 'Resize-ConsulPetSet consul 3' { (Get-Set).status.replicas -eq 4 }
Save-Situation grow $new 'Resize-ConsulPetSet consul 5' { (Get-Set).spec.replicas -eq 4 }
Save-Situation gossip-key $secure 'Update-ConsulGossipKey consul' { (Get-Secret consul-server-secrets).data.Keys -match '^gossip-(next|former)$' }
Save-Situation certificate $secure 'Update-ConsulServerCertificate consul' { (Get-Secret consul-server-secrets).metadata.annotations.Keys -match 'certificate-' }
if (Get-Command Reset-ConsulPet -ErrorAction Ignore) {
    Save-Situation backup { & $new; Enable-ConsulBackup consul -Namespace $namespace }
    Save-Situation reset $new 'Reset-ConsulPet consul-1 -PetSet consul' { Test-Operation }
    Save-Situation ca $secure 'Update-ConsulCA consul' { (Get-Secret consul-ca).data.Keys -match 'previous' }
}
if (Get-Command Protect-ConsulPetSet -ErrorAction Ignore) {
    Save-Situation in-place $new "Update-ConsulPetSet consul -Image $Image-b" { (Get-Set).spec.template.spec.containers.image -eq "$Image-b" }
    Save-Situation protect { & $new; Protect-ConsulPetSet consul -Namespace $namespace } 'Protect-ConsulPetSet consul -Enforce' { Test-Operation }
}
if ((Get-Command Enable-ConsulBackup -ErrorAction Ignore)?.Parameters.Destination) {
    # The remote is another Pod. The test replaces the Secret.
    Save-Situation upload {
        & $new
        kubectl run store --namespace $namespace --image docker.io/rclone/rclone:1.75.2 --command '--' rclone serve webdav /tmp --addr :8080
        kubectl wait pod/store --namespace $namespace --for condition=Ready --timeout 120s
        $url = kubectl get pod store --namespace $namespace --output 'jsonpath=http://{.status.podIP}:8080'
        kubectl create secret generic backups --namespace $namespace --from-literal RCLONE_CONFIG_SAFE_TYPE=webdav --from-literal RCLONE_CONFIG_SAFE_URL=$url
        $waiver = (Get-Command Enable-ConsulBackup).Parameters.AllowUnencrypted ? @{ AllowUnencrypted = $true } : @{}
        Enable-ConsulBackup consul -Namespace $namespace -Destination safe:consul -DestinationSecret backups -KeepRemote 5 @waiver
    }
}
if ((Get-Command Update-ConsulPetSet).Parameters.Canary) {
    Save-Situation reload $new "Update-ConsulPetSet consul -ServerConfig @{ log_level = 'DEBUG' }" { ($set = Get-Set).status.updateRevision -ne $set.status.currentRevision }
}
if (Get-Command Update-ConsulManagementToken -ErrorAction Ignore) {
    Save-Situation management-token $secure 'Update-ConsulManagementToken consul' {
        (kubectl get secrets --namespace $namespace --output json) -match '"next-token"'
    }
}

if ($Only | Where-Object { 'roles' -like $_ }) {
    Copy-Item (Join-Path (Split-Path $Module) module/rights/*.yaml) $Folder
}
