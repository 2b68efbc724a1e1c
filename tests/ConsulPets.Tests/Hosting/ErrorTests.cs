using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Error records.</summary>
public sealed class ErrorTests : FakeShellTest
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
        Assert.Matches("[.:)\"]$", error.ErrorDetails.Message.TrimEnd());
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

    [Fact]
    public void Forbidden_request_is_reported_with_verb_and_resource()
    {
        Set.ProxyIsForbidden = true;
        ErrorRecord error = Shell.Run("Get-ConsulMember @kube").Errors[0];
        Assert.Contains(
            "not allowed to get pods/proxy in namespace 'default'",
            error.ErrorDetails.Message,
            StringComparison.Ordinal
        );
        Assert.Contains("verb 'get' on 'pods/proxy'", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Expired_client_certificate_is_reported_with_its_date()
    {
        await using FakeApiServer strict = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { DemandClientCertificate = true }
        );
        string expired = strict.WriteKubeConfig(
            new FakeKubeConfigOptions { FileName = "expired", Account = FakeAccount.ExpiredClientCertificate }
        );
        ShellResult result = Shell.Run("Get-ConsulPetSet -KubeConfig $expired", ("expired", expired));
        Assert.Equal("ClientCertificateExpired", result.ErrorId);
        Assert.Equal(ErrorCategory.AuthenticationError, result.Errors[0].CategoryInfo.Category);
        Assert.Matches("expired on 20[0-9][0-9]-", result.Errors[0].ErrorDetails.Message);
    }

    [Fact]
    public async Task Unreachable_API_server_is_reported_with_its_address()
    {
        string copy = Path.Combine(Server.Folder, "stopped");
        string address;
        await using (FakeApiServer stopped = await FakeApiServer.StartAsync())
        {
            address = stopped.Address.GetLeftPart(UriPartial.Authority);
            File.Copy(stopped.KubeConfig, copy);
        }

        ShellResult result = Shell.Run("Get-ConsulPetSet -KubeConfig $copy", ("copy", copy));
        Assert.Equal("ClusterUnreachable", result.ErrorId);
        Assert.Contains(address, result.Errors[0].ErrorDetails.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_agent_is_asked_if_the_first_does_not_answer()
    {
        Set.DeadPods.UnionWith(["consul-0", "consul-1"]);
        ShellResult result = Shell.Ok("Get-ConsulMember @kube -Verbose");
        Assert.Equal(3, result.Output.Count);
        Assert.Contains(result.Verbose, static text => text.StartsWith("consul-0: ", StringComparison.Ordinal));
    }

    [Fact]
    public void Error_for_one_object_does_not_stop_the_others()
    {
        ShellResult result = Shell.Run("Restart-ConsulPet none-such, consul-2 @kube -PetSet consul -Confirm:$false");
        Assert.Equal("PetNotFound", result.ErrorId);
        Assert.Single(result.Errors);
        string[] taken =
        [
            .. Server
                .Changes.Select(static write => write.Path)
                .Where(static path => path.Contains("/pods/", StringComparison.Ordinal)),
        ];
        Assert.EndsWith("/pods/consul-2/eviction", Assert.Single(taken), StringComparison.Ordinal);
    }

    [Fact]
    public void Token_appears_in_no_stream()
    {
        Set.Consul.MissingPermissions.Add("operator:write");
        Set.AddStaleMember(5);
        const string Secret = "s3cr3t-token-of-the-test";
        var token = new System.Net.NetworkCredential(string.Empty, Secret).SecurePassword;
        ShellResult result = Shell.Run(
            "Get-ConsulMember @kube -Token $token -Verbose -Debug 4>&1 5>&1; Find-StalePet @kube -Token $token "
                + "-IntervalSeconds 2 | Remove-StalePet -Token $token -Confirm:$false -Verbose -Debug 4>&1 5>&1",
            ("token", token)
        );
        Assert.Equal(Secret, Set.Consul.LastToken);
        string everything =
            string.Join('\n', result.Output)
            + string.Join('\n', result.Errors.Select(static error => $"{error} {error.Exception}"))
            + Shell.Host.Screen;
        Assert.Equal("ConsulPermissionDenied", result.ErrorId);
        Assert.DoesNotContain(Secret, everything, StringComparison.Ordinal);
        Assert.All(Server.Requests, static request =>
            Assert.DoesNotContain(Secret, request.PathAndQuery, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Move-ConsulLeader consul @kube", "POST", ".*/operator/raft/transfer-leader")]
    [InlineData("Set-ConsulAutopilot consul @kube -MinQuorum 3", "PUT", ".*/operator/autopilot/configuration")]
    public void Missing_permission_is_reported(string command, string method, string path)
    {
        Server.FailNext(1, method, path, 403, Status(403, "Forbidden"));
        ShellResult result = Shell.Run(command);
        Assert.Equal("KubernetesForbidden", result.ErrorId);
        Assert.Contains(
            $"not allowed to {(method == "POST" ? "create" : "update")} pods/proxy",
            result.Errors[0].ErrorDetails.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Compare-ConsulPetSet")]
    [InlineData("Export-ConsulPetSet")]
    [InlineData("Import-ConsulPetSet")]
    public void Missing_pet_set_is_reported_once(string command)
    {
        ShellResult result = Shell.Run($"{command} none @kube");
        Assert.Equal(("PetSetNotFound", 1), (result.ErrorId, result.Errors.Count));
        Assert.Empty(Server.Writes);
    }

    private static void AddSet(FakeShell fake)
    {
        JsonObject other = fake.Set.Workload;
        other["metadata"]!["name"] = "other";
        other["metadata"]!["uid"] = "another";
        fake.Set.Cluster.Put("statefulsets", other);
    }

    private static string Status(int code, string reason) =>
        KubernetesStatus.Create(code, reason, "User \"reader\" cannot do this").ToJsonString();
}
