using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>What errors say, and how a command continues after an error.</summary>
public sealed class ErrorTests : FakeShellTest
{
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

    internal static string Status(int code, string reason) =>
        KubernetesStatus.Create(code, reason, "User \"reader\" cannot do this").ToJsonString();
}
