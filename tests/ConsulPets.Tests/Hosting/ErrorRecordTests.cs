using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;
using static ConsulPets.Tests.Hosting.ErrorTests;

namespace ConsulPets.Tests.Hosting;

/// <summary>The error record for each fault, and the effect of -ErrorAction on it.</summary>
public sealed class ErrorRecordTests : FakeShellTest
{
    public static TheoryData<string, Action<FakeShell>, string, string, ErrorCategory> Faults =>
        new()
        {
            {
                "missing pet set",
                static _ => { },
                "Get-ConsulPetSet none-such @kube",
                "PetSetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "missing server",
                static _ => { },
                "Get-ConsulPet none-such @kube",
                "PetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "restart of a missing server",
                static _ => { },
                "Restart-ConsulPet none-such @kube -Confirm:$false",
                "PetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "missing member",
                static _ => { },
                "Get-ConsulMember none-such @kube",
                "MemberNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "missing context",
                static _ => { },
                "Get-ConsulPetSet @kube -Context none-such",
                "ContextNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "missing kubeconfig",
                static _ => { },
                "Get-ConsulPetSet -KubeConfig /none/such",
                "KubeConfigNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "no permission for the proxy",
                static fake => fake.Set.ProxyIsForbidden = true,
                "Get-ConsulMember @kube",
                "KubernetesForbidden",
                ErrorCategory.PermissionDenied
            },
            {
                "no permission to list",
                static fake => fake.Server.FailNext(9, "GET", "/apis/apps/v1/.*", 403, Status(403, "Forbidden")),
                "Get-ConsulPetSet @kube",
                "KubernetesForbidden",
                ErrorCategory.PermissionDenied
            },
            {
                "busy API server",
                static fake => fake.Server.FailNext(9, "GET", "/apis/apps/v1/.*", 429, Status(429, "TooManyRequests")),
                "Get-ConsulPetSet @kube",
                "KubernetesBusy",
                ErrorCategory.ResourceBusy
            },
            {
                "failing API server",
                static fake => fake.Server.FailNext(9, "GET", "/apis/apps/v1/.*", 500, Status(500, "InternalError")),
                "Get-ConsulPetSet @kube",
                "KubernetesRequestFailed",
                ErrorCategory.ResourceUnavailable
            },
            {
                "interrupted connection",
                static fake => fake.Server.DropConnection(9, "GET", "/apis/apps/v1/.*"),
                "Get-ConsulPetSet @kube",
                "ClusterUnreachable",
                ErrorCategory.ConnectionError
            },
            {
                "no server that answers",
                static fake => fake.Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]),
                "Get-ConsulMember @kube",
                "ConsulUnreachable",
                ErrorCategory.ConnectionError
            },
            {
                "no leader, restart",
                static fake => fake.Set.Consul.Fail(1, 2),
                "Restart-ConsulPet consul-1 @kube -Confirm:$false",
                "NoConsulLeader",
                ErrorCategory.ResourceUnavailable
            },
            {
                "loss of quorum",
                static fake => fake.Set.Consul.Fail(2),
                "Restart-ConsulPet consul-1 @kube -Confirm:$false -Force",
                "QuorumWouldBeLost",
                ErrorCategory.InvalidOperation
            },
            {
                "token that cannot read Raft",
                static fake => fake.Set.Consul.MissingPermissions.Add("operator:read"),
                "Get-ConsulRaftPeer @kube",
                "ConsulPermissionDenied",
                ErrorCategory.PermissionDenied
            },
            {
                "token without permissions",
                static fake => fake.Set.Consul.MissingPermissions.Add("node:read"),
                "Get-ConsulMember @kube",
                "ConsulPermissionDenied",
                ErrorCategory.PermissionDenied
            },
            {
                "members hidden by ACLs",
                static fake => fake.Set.Consul.IsFiltered = true,
                "Find-StalePet @kube",
                "ConsulResultsFiltered",
                ErrorCategory.PermissionDenied
            },
            {
                "even number of servers",
                static _ => { },
                "New-ConsulPetSet other @kube -Replicas 2",
                "EvenReplicas",
                ErrorCategory.InvalidArgument
            },
            {
                "invalid name",
                static _ => { },
                "New-ConsulPetSet My_Set @kube",
                "NameInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "missing storage class",
                static _ => { },
                "New-ConsulPetSet other @kube -StorageClass none-such",
                "StorageClassNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "volumes of an earlier set",
                static fake => fake.Set.Cluster.Remove("default", "statefulsets", "consul"),
                "New-ConsulPetSet consul @kube",
                "LeftoverVolumes",
                ErrorCategory.ResourceExists
            },
            {
                "pet set with other values",
                static _ => { },
                "New-ConsulPetSet consul @kube -Replicas 5",
                "PetSetExists",
                ErrorCategory.ResourceExists
            },
            {
                "-AdoptVolumes with -PurgeVolumes",
                static _ => { },
                "New-ConsulPetSet other @kube -AdoptVolumes -PurgeVolumes",
                "InvalidArgument",
                ErrorCategory.InvalidArgument
            },
            {
                "server configuration that is not JSON",
                static _ => { },
                "New-ConsulPetSet other @kube -ServerConfig '{'",
                "ServerConfigInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "timeout of a wait",
                static fake => fake.Set.Consul.Leader = null,
                "Wait-ConsulPetSet consul @kube -For Leader -TimeoutSeconds 1",
                "WaitTimedOut",
                ErrorCategory.OperationTimeout
            },
            {
                "invalid address",
                static _ => { },
                "Get-ConsulMember -Address 'no such address'",
                "AddressInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "unreachable address",
                static _ => { },
                "Get-ConsulMember -Address 127.0.0.1:1",
                "ConsulUnreachable",
                ErrorCategory.ConnectionError
            },
            {
                "no setting",
                static _ => { },
                "Set-ConsulAutopilot consul @kube",
                "AutopilotValueInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "negative minimum",
                static _ => { },
                "Set-ConsulAutopilot consul @kube -MinQuorum -1",
                "AutopilotValueInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "duration of zero",
                static _ => { },
                "Set-ConsulAutopilot consul @kube -LastContactThreshold 0s",
                "AutopilotValueInvalid",
                ErrorCategory.InvalidArgument
            },
            {
                "minimum above the number of servers",
                static _ => { },
                "Set-ConsulAutopilot consul @kube -MinQuorum 4",
                "MinQuorumTooLarge",
                ErrorCategory.InvalidArgument
            },
            {
                "no leader, autopilot",
                static fake => fake.Set.Consul.Leader = null,
                "Set-ConsulAutopilot consul @kube -MinQuorum 1",
                "NoConsulLeader",
                ErrorCategory.ResourceUnavailable
            },
            {
                "token that cannot read autopilot",
                static fake => fake.Set.Consul.MissingPermissions.Add("operator:read"),
                "Get-ConsulAutopilot @kube",
                "ConsulPermissionDenied",
                ErrorCategory.PermissionDenied
            },
            {
                "token that cannot write",
                static fake => fake.Set.Consul.MissingPermissions.Add("operator:read"),
                "Set-ConsulAutopilot consul @kube -MinQuorum 1",
                "ConsulPermissionDenied",
                ErrorCategory.PermissionDenied
            },
            {
                "missing pet set",
                static _ => { },
                "Set-ConsulAutopilot none-such @kube -MinQuorum 1",
                "PetSetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "ambiguous pet set, autopilot",
                AddSet,
                "Set-ConsulAutopilot @kube -MinQuorum 1",
                "PetSetAmbiguous",
                ErrorCategory.InvalidArgument
            },
            {
                "ambiguous pet set, leader",
                AddSet,
                "Move-ConsulLeader @kube",
                "PetSetAmbiguous",
                ErrorCategory.InvalidArgument
            },
            {
                "ambiguous pet set, peer",
                AddSet,
                "Remove-ConsulRaftPeer x @kube -Confirm:$false",
                "PetSetAmbiguous",
                ErrorCategory.InvalidArgument
            },
            {
                "no pet set",
                static fake => fake.Set.Cluster.Remove("default", "statefulsets", "consul"),
                "Move-ConsulLeader @kube",
                "PetSetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "no server that answers",
                static fake => fake.Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]),
                "Get-ConsulAutopilot @kube",
                "ConsulUnreachable",
                ErrorCategory.ConnectionError
            },
            {
                "missing server",
                static _ => { },
                "Move-ConsulLeader consul @kube -To none-such",
                "PetNotFound",
                ErrorCategory.ObjectNotFound
            },
            {
                "unhealthy server as leader",
                static fake => fake.Set.Consul.Fail(2),
                "Move-ConsulLeader consul @kube -To consul-2",
                "PetCannotBeLeader",
                ErrorCategory.InvalidOperation
            },
            {
                "no leader, transfer",
                static fake => fake.Set.Consul.Fail(1, 2),
                "Move-ConsulLeader consul @kube",
                "NoConsulLeader",
                ErrorCategory.ResourceUnavailable
            },
            {
                "old Consul version",
                static fake => fake.Set.Consul.Members[1] = fake.Set.Consul.Members[1] with { Build = "1.8.7:abc" },
                "Move-ConsulLeader consul @kube",
                "LeaderTransferUnsupported",
                ErrorCategory.InvalidOperation
            },
            {
                "peer that is alive",
                static _ => { },
                $"Remove-ConsulRaftPeer {FakePetSet.IdOf("consul-1")} @kube -Confirm:$false",
                "RaftPeerIsAlive",
                ErrorCategory.InvalidOperation
            },
            {
                "peer with a Pod",
                static fake => fake.Set.Consul.Fail(1),
                $"Remove-ConsulRaftPeer {FakePetSet.IdOf("consul-1")} @kube -Confirm:$false",
                "RaftPeerHasPod",
                ErrorCategory.InvalidOperation
            },
            {
                "missing Raft ID",
                static _ => { },
                "Remove-ConsulRaftPeer none-such @kube -Confirm:$false",
                "RaftPeerNotFound",
                ErrorCategory.ObjectNotFound
            },
        };

    [Theory]
    [MemberData(nameof(Faults))]
    public void Error_has_ID_category_target_and_recommended_action(
        string fault,
        Action<FakeShell> arrange,
        string command,
        string errorId,
        ErrorCategory category
    )
    {
        ArgumentNullException.ThrowIfNull(arrange);
        arrange(Fake);

        ShellResult result = Shell.Run(command);

        Assert.True(result.Errors.Count > 0, $"{fault}: no error");
        ErrorRecord error = result.Errors[0];
        Assert.Equal(errorId, result.ErrorId);
        Assert.Equal(category, error.CategoryInfo.Category);
        Assert.NotNull(error.TargetObject);
        Assert.NotEmpty(error.ErrorDetails.RecommendedAction);
        Assert.Matches("[.:)\"]$", error.ErrorDetails.Message.Split(" Recommendation: ")[0].TrimEnd());
        Assert.DoesNotContain("status code", error.ErrorDetails.Message, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("Exception", error.ErrorDetails.Message, StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
        Assert.Empty(result.Output);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void Error_respects_ErrorAction(
        string fault,
        Action<FakeShell> arrange,
        string command,
        string errorId,
        ErrorCategory category
    )
    {
        ArgumentNullException.ThrowIfNull(arrange);
        arrange(Fake);
        ShellResult stopped = Shell.Run($"$ErrorActionPreference = 'Stop'; {command}; 'went on'");
        Assert.True(stopped.Output.Count == 0, fault);
        Assert.Contains(errorId, stopped.ErrorId, StringComparison.Ordinal);
        Assert.Equal(category, stopped.Errors[0].CategoryInfo.Category);
        Assert.Equal(
            "went on",
            Shell.Run($"try {{ {command} -ErrorAction SilentlyContinue }} catch {{ }}; 'went on'").Output[^1].ToString()
        );
    }

    private static void AddSet(FakeShell fake)
    {
        JsonObject other = fake.Set.Workload;
        other["metadata"]!["name"] = "other";
        other["metadata"]!["uid"] = "another";
        fake.Set.Cluster.Put("statefulsets", other);
    }
}
