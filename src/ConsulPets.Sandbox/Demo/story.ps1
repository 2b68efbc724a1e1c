# A Consul server is a pet: it has its own name, its own volume, and a vote.
# Create three servers with encryption and ACLs, and wait until all of them vote.
New-ConsulPetSet consul -Wait

# Each row combines what Kubernetes, gossip, and Raft know about one server.
Get-ConsulPet

# Store a value in Consul.
Set-ConsulKey story 'before the loss' -PetSet consul

# Now lose a server. Remove-Pod deletes its Pod without any check, as 'kubectl delete pod' does.
$before = Get-ConsulPet consul-1
Remove-Pod consul-1

# The other two servers are a quorum, so Consul keeps working.
Get-ConsulPet

# Kubernetes creates the Pod again. Now create three servers that are not pets:
# a DaemonSet runs one on each node, with a random name and without a volume.
New-ConsulPetSet cattle -Kind DaemonSet

# Wait until the lost server votes again. Then compare it with the server before the loss.
Wait-ConsulPetSet consul -For Stable
$before, (Get-ConsulPet consul-1) | Format-Table Name, NodeId, Volume, PodIP

# Only the address is new. For Raft, it is the same server, and it still has the value.
Get-ConsulPet consul-1 | Invoke-ConsulApi 'kv/story?raw&stale'

# Now lose a server of the DaemonSet.
Wait-ConsulPetSet cattle -For Stable
Get-ConsulPet -PetSet cattle | Where-Object RaftRole -ne Leader | Select-Object -First 1 | Remove-Pod
Wait-ConsulPetSet cattle -For Stable

# Its replacement has a new name. Consul still lists the lost server: four members for three Pods.
Get-ConsulMember -PetSet cattle

# The stale member would stay for days. Find it, and remove it without losing quorum.
Find-StalePet cattle -OutVariable stale
$stale | Remove-StalePet -Confirm:$false
Get-ConsulMember -PetSet cattle

# Other Pods leave entries too. Register a service instance as consul-k8s does, for a Pod that does not exist.
Register-Instance web -Pod web-7d9c6
Invoke-ConsulApi health/service/web?passing consul | ForEach-Object { $_.Service.ID }

# Consul still sends traffic to it. Kubernetes proves that its Pod is gone, so remove it.
Find-StalePet consul -Kind Service -IntervalSeconds 2 -OutVariable stale
$stale | Remove-StalePet -Confirm:$false
@(Invoke-ConsulApi health/service/web consul).Count

# The demo ends here, and so do its servers. To run these lines yourself, open a shell:
#   dotnet run --project src/ConsulPets.Sandbox -- shell
# The lines are in src/ConsulPets.Sandbox/Demo/story.ps1.
