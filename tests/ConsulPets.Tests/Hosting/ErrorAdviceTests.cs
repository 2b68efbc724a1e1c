using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hosting;

/// <summary>An error gives only the advice for which there is evidence.</summary>
public sealed class ErrorAdviceTests : FolderTest
{
    private const string UnknownCause = @"cause is not known\. [^.]*, run: Get-ConsulDiagnostic consul .*$";

    private string Save => $"Save-ConsulSnapshot consul -Path '{Folder}'";

    [Theory]
    [InlineData(" -Stale", "nothing new to snapshot")]
    [InlineData("", "No cluster leader")]
    public void Snapshot_of_servers_that_are_not_connected_suggests_the_repair(string option, string response)
    {
        DisconnectServers(appliedIndex: 0);
        Server.On("GET", ".*/v1/snapshot", 500, response);
        Assert.Matches(
            "are not connected.*run: Repair-ConsulQuorum consul",
            ReadError(Save + option, "NoConsulLeader")
        );
    }

    [Fact]
    public void Stale_snapshot_is_suggested_if_a_server_has_loaded_its_data()
    {
        DisconnectServers(appliedIndex: 40);
        Server.On("GET", ".*/v1/snapshot", 500, "No cluster leader");
        Assert.Matches("run: Save-ConsulSnapshot consul -Stale", ReadError(Save, "NoConsulLeader"));
    }

    [Fact]
    public void Server_that_does_not_respond_is_no_reason_for_a_stale_snapshot()
    {
        DisconnectServers(appliedIndex: 0);
        Server.On("GET", ".*:consul-2:.*/v1/agent/self", 500, "hangs");
        Server.On("GET", ".*/v1/snapshot", 500, "No cluster leader");
        Assert.DoesNotMatch("-Stale", ReadError(Save, "NoConsulLeader"));
    }

    [Fact]
    public void Errors_of_one_command_share_a_diagnosis()
    {
        Server.On("GET", ".*/v1/(kv/.*|txn)", 500, "something new");

        ShellResult result = Shell.Run("Get-ConsulKey (1..20) -PetSet consul @kube");

        Assert.Equal(20, result.Errors.Count);
        Assert.InRange(
            Server.Requests.Count(static request => request.Path.EndsWith("/pods", StringComparison.Ordinal)),
            2,
            9
        );
    }

    [Fact]
    public void Change_without_a_leader_suggests_no_wait_that_cannot_end()
    {
        DisconnectServers(appliedIndex: 0);
        Assert.Matches(
            "run: Repair-ConsulQuorum consul",
            ReadError("Set-ConsulAutopilot consul -MinQuorum 2 -Confirm:$false", "NoConsulLeader")
        );
    }

    [Fact]
    public void Unexplained_failure_of_Consul_ends_with_the_diagnostic()
    {
        Server.On("GET", ".*/v1/snapshot", 500, "something new");
        Assert.Matches($"something new.*{UnknownCause}", ReadError(Save, "ConsulRequestFailed"));
    }

    [Fact]
    public void Unreadable_peers_are_not_blamed_on_the_token()
    {
        Server.On("GET", ".*/raft/configuration", 500, "something new");
        string error = ReadError("Get-ConsulRaftPeer -PetSet consul", "RaftPeersUnavailable");
        Assert.Matches(UnknownCause, error);
        Assert.DoesNotMatch("-Token", error);
    }

    [Fact]
    public void Unexplained_timeout_ends_with_the_diagnostic()
    {
        Set.Change(static set => set["status"]!["updateRevision"] = "consul-r2");
        Assert.Matches(UnknownCause, ReadError("Wait-ConsulPetSet consul -For Updated -Timeout 1", "WaitTimedOut"));
    }

    [Theory]
    [InlineData(
        409,
        """[{"reason":"FieldManagerConflict","message":"conflict with \"helm\"","field":".spec.selector"}]"""
    )]
    [InlineData(422, "[]")]
    public void Refusal_of_Kubernetes_names_the_kind_of_its_object(int status, string causes)
    {
        Server.On("PATCH", ".*/services/.*", status, $$"""{"message":"no","details":{"causes":{{causes}} } }""");
        ShellResult result = Shell.Run("New-ConsulPetSet other @kube");
        Assert.Matches("the Service 'default/other", $"{result.Errors[0]}");
        Assert.StartsWith("default/other", $"{result.Errors[0].TargetObject}", StringComparison.Ordinal);
    }

    [Fact]
    public void Volume_that_another_Pod_uses_does_not_lead_back_to_the_removal()
    {
        JsonObject pod = Set.Cluster.Find("default", "pods", "consul-0")!;
        pod["metadata"] = JsonNode.Parse(
            """{"name":"copy","namespace":"default","ownerReferences":[{"kind":"Job","uid":"j","controller":true}]}"""
        );
        Set.Cluster.Put("pods", pod);
        string error = ReadError("Remove-ConsulPetSet consul -PurgeVolumes -Confirm:$false", "VolumesInUse");
        Assert.Matches("kubectl describe pod copy", error);
        Assert.DoesNotMatch("-ConsulPetSet", error);
    }

    [Fact]
    public void Volume_that_stays_is_not_blamed_on_Pods()
    {
        Server.On("DELETE", ".*/persistentvolumeclaims/.*", 200, "{}");
        string error = ReadError(
            "Remove-ConsulPetSet consul -PurgeVolumes -Wait -Timeout 1 -Confirm:$false",
            "WaitTimedOut"
        );
        Assert.Matches("kubectl describe persistentvolumeclaim data-consul-0", error);
        Assert.DoesNotMatch("because Pods", error);
    }

    private string ReadError(string command, string errorId)
    {
        ShellResult result = Shell.Run($"{command} @kube");
        Assert.Equal(errorId, result.ErrorId);
        return $"{result.Errors[0]} {result.Errors[0].ErrorDetails.RecommendedAction}";
    }

    private void DisconnectServers(int appliedIndex)
    {
        Set.Consul.Leader = null;
        foreach (var member in Set.Consul.Members)
        {
            Set.Consul.Views[member.Name] = [member];
            string self = $$"""
                { "Config": { "Datacenter": "dc1", "NodeID": "{{member.NodeId}}" },
                  "Member": { "Name": "{{member.Name}}", "Tags": { "role": "consul", "id": "{{member.NodeId}}" } },
                  "Stats": { "raft": { "applied_index": "{{appliedIndex}}" } } }
                """;
            Server.On("GET", $".*:{member.Name}:.*/v1/agent/self", 200, self);
        }
    }
}
