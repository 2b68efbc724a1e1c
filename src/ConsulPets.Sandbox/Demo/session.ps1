# Prepares a PowerShell session for the sandbox.
param([string] $Module, [string] $Image)

Import-Module $Module

# The sandbox runs the Consul version that this machine has. No proxy can reach its Pods.
$PSDefaultParameterValues['New-ConsulPetSet:Image'] = $Image
$PSDefaultParameterValues['Invoke-RestMethod:NoProxy'] = $true

# The snapshots that commands save as a precaution end with the sandbox.
$PSDefaultParameterValues['Update-ConsulPetSet:SnapshotPath'] = Split-Path $env:KUBECONFIG
$PSDefaultParameterValues['Undo-ConsulPetSet:SnapshotPath'] = Split-Path $env:KUBECONFIG
$PSDefaultParameterValues['Restore-ConsulSnapshot:PreviousPath'] = Split-Path $env:KUBECONFIG
$PSDefaultParameterValues['Repair-ConsulQuorum:Path'] = Split-Path $env:KUBECONFIG

# New servers use shorter timers than Consul's defaults, so that commands finish sooner.
$PSDefaultParameterValues['New-ConsulPetSet:ServerConfig'] = @{
    performance = @{ raft_multiplier = 1; leave_drain_time = '1s' }
    autopilot   = @{ server_stabilization_time = '2s' }
}

# Deletes an object in the namespace 'default' of the sandbox.
function Remove-SandboxObject {
    param([Parameter(Mandatory)] [string] $Path)

    $server, $token = 'server', 'token' |
        ForEach-Object { (Select-String "^ +${_}: (.+)" $env:KUBECONFIG).Matches.Groups[1].Value }
    $uri = "$server/api/v1/namespaces/default/$Path"
    $headers = @{ Authorization = "Bearer $token" }
    $null = Invoke-RestMethod $uri -Method Delete -Headers $headers -SkipCertificateCheck
}

# Deletes a Pod without a check of the quorum, as 'kubectl delete pod' does.
function Remove-Pod {
    param([Parameter(Mandatory, ValueFromPipelineByPropertyName)] [string] $Name)

    process {
        Remove-SandboxObject "pods/$Name"
    }
}

# Kills a majority of the servers of the set 'consul' and deletes their volumes, as a failure of their disks does.
# Returns when the servers run again, and no Pod is ready, because there is no leader.
function Invoke-DiskFailure {
    param([Parameter(Mandatory)] [string[]] $Name)

    foreach ($server in $Name) {
        Remove-SandboxObject "persistentvolumeclaims/data-$server"
        Remove-SandboxObject "pods/${server}?gracePeriodSeconds=0"
    }

    $deadline = (Get-Date).AddMinutes(1)
    do {
        Start-Sleep -Seconds 1
        $waiting = @(Get-ConsulPet -PetSet consul | Where-Object { $_.Phase -eq 'Running' -and -not $_.Ready })
    } while ($waiting.Count -lt (Get-ConsulPetSet consul).Replicas -and (Get-Date) -lt $deadline)
}

# Registers a service instance for a Pod in the set 'consul', as consul-k8s does.
function Register-Instance {
    param([Parameter(Mandatory)] [string] $Service, [Parameter(Mandatory)] [string] $Pod)

    $meta = @{ 'managed-by' = 'consul-k8s-endpoints-controller'; 'k8s-namespace' = 'default'; 'pod-name' = $Pod }
    $null = Invoke-ConsulApi catalog/register consul -Method Put -Body @{
        Node     = 'sandbox-1-virtual'
        Address  = '10.0.0.1'
        NodeMeta = @{ 'synthetic-node' = 'true' }
        Service  = @{ ID = "$Pod-$Service"; Service = $Service; Address = '10.1.0.7'; Port = 8080; Meta = $meta }
    }

    # Followers get a write a moment after the leader. A blocking query returns when its server has the instance.
    $index = (Invoke-ConsulApi "catalog/service/$Service" consul).ModifyIndex | Sort-Object -Bottom 1
    $null = Get-ConsulPet -PetSet consul | Invoke-ConsulApi "catalog/service/${Service}?stale&index=$($index - 1)&wait=10s"
}
