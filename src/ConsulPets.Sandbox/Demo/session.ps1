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

# New servers use shorter timers than Consul's defaults, so that commands finish sooner.
$PSDefaultParameterValues['New-ConsulPetSet:ServerConfig'] = @{
    performance = @{ raft_multiplier = 1; leave_drain_time = '1s' }
    autopilot   = @{ server_stabilization_time = '2s' }
}

# Deletes a Pod without a check of the quorum, as 'kubectl delete pod' does.
function Remove-Pod {
    param([Parameter(Mandatory, ValueFromPipelineByPropertyName)] [string] $Name)

    process {
        $server, $token = 'server', 'token' |
            ForEach-Object { (Select-String "^ +${_}: (.+)" $env:KUBECONFIG).Matches.Groups[1].Value }
        $uri = "$server/api/v1/namespaces/default/pods/$Name"
        $headers = @{ Authorization = "Bearer $token" }
        $null = Invoke-RestMethod $uri -Method Delete -Headers $headers -SkipCertificateCheck
    }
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
}
