using System.Management.Automation;

namespace ConsulPets.Tests.Sessions;

/// <summary>Sessions, and the commands that use them.</summary>
public class ConnectConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void Session_is_the_default_for_commands_that_only_read()
    {
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube").Output.Single();
        Assert.Equal(
            ("consul", "default", "ApiProxy", "dc1", "False", "True"),
            (
                Text(session, "PetSet"),
                Text(session, "Namespace"),
                Text(session, "Via"),
                Text(session, "Datacenter"),
                Text(session, "HasToken"),
                Text(session, "IsOpen")
            )
        );
        foreach (
            string command in new[]
            {
                "Get-ConsulMember",
                "Get-ConsulPet",
                "Get-ConsulRaftPeer",
                "Get-ConsulAutopilot",
                "Get-ConsulPetSet",
                "Get-ConsulPetEndpoint",
                "Test-ConsulPetSet",
                "Test-ConsulQuorum",
                "Wait-ConsulPetSet",
                "Find-StalePet -IntervalSeconds 2",
            }
        )
        {
            Shell.Ok(command);
            Shell.Ok($"{command} -Session $session", ("session", session));
        }

        Assert.Matches("^consul-[012]$", Text(Shell.Ok("Get-ConsulSession").Output.Single(), "Pet"));
    }

    [Theory]
    [InlineData("Restart-ConsulPetSet")]
    [InlineData("Suspend-ConsulPetSet")]
    [InlineData("Resize-ConsulPetSet -Replicas 5")]
    [InlineData("Update-ConsulPetSet -Image x:1")]
    [InlineData("Remove-ConsulPetSet")]
    public void Session_must_be_specified_for_commands_that_change_a_set(string command)
    {
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube").Output.Single();
        ShellResult result = Shell.Run($"{command} -WhatIf");
        Assert.Equal(
            ("PetSetNotSpecified", ErrorCategory.InvalidArgument),
            (result.ErrorId, result.Errors[0].CategoryInfo.Category)
        );
        Shell.Ok($"{command} -WhatIf -Session $session", ("session", session));
        Shell.Ok("Disconnect-ConsulPetSet");
        Assert.Equal("PetSetNotSpecified", Shell.Run($"{command} -WhatIf").ErrorId);
    }

    [Fact]
    public void Session_token_is_used_unless_the_command_specifies_one()
    {
        Shell.Set("mine", Secret("mine"));
        Shell.Set("other", Secret("other"));
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube -Token $mine").Output.Single();
        Assert.Equal("True", Text(session, "HasToken"));
        Assert.Equal("mine", Set.Consul.LastToken);
        Shell.Ok("Get-ConsulMember -PetSet consul @kube -Token $other");
        Assert.Equal("other", Set.Consul.LastToken);
        Shell.Ok("Get-ConsulMember -PetSet consul @kube");
        Assert.Equal("mine", Set.Consul.LastToken);
        Shell.Ok("Disconnect-ConsulPetSet");
        Shell.Ok("Get-ConsulMember -PetSet consul @kube");
        Assert.Null(Set.Consul.LastToken);
        Assert.DoesNotContain(
            "mine",
            Shell.Ok("$session.PSObject.Properties.Value -join ' '", ("session", session)).Output[0].ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Session_must_be_specified_in_another_runspace()
    {
        Shell.Set("mine", Secret("mine"));
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube -Token $mine").Output.Single();
        using var other = new Shell(kubeConfig: Server.KubeConfig);
        Assert.Empty(other.Ok("Get-ConsulSession").Output);
        other.Ok("Get-ConsulMember -PetSet consul @kube");
        Assert.Null(Set.Consul.LastToken);
        other.Ok("Get-ConsulMember -Session $session", ("session", session));
        Assert.Equal("mine", Set.Consul.LastToken);
    }

    [Fact]
    public async Task Specified_session_takes_precedence_over_the_latest()
    {
        await using FakeShell other = await FakeShell.StartAsync(replicas: 5);
        PSObject first = Shell.Ok("Connect-ConsulPetSet consul @kube").Output.Single();
        Shell.Ok("Connect-ConsulPetSet consul -KubeConfig $config", ("config", other.Server.KubeConfig));
        Assert.Equal(5, Shell.Ok("Get-ConsulPet").Output.Count);
        Assert.Equal(3, Shell.Ok("Get-ConsulPet @kube").Output.Count);
        Assert.Equal(3, Shell.Ok("Get-ConsulPet -Session $first", ("first", first)).Output.Count);
        Assert.Equal(3, Shell.Ok("$first | Get-ConsulPet", ("first", first)).Output.Count);
        Assert.Equal(
            [3, 5],
            Shell
                .Ok("Get-ConsulSession | ForEach-Object { @($_ | Get-ConsulPet).Count }")
                .Output.Select(static count => (int)count.BaseObject)
        );
        Shell.Ok("Get-ConsulPetSet -Name consul | ForEach-Object { Disconnect-ConsulPetSet -PetSet $_ }");
        Assert.Equal(3, Shell.Ok("Get-ConsulPet").Output.Count);
    }

    [Fact]
    public void Session_is_rejected_for_another_set()
    {
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube").Output.Single();
        System.Text.Json.Nodes.JsonObject other = Set.Workload;
        other["metadata"]!["name"] = "other";
        Set.Cluster.Put("statefulsets", other);
        ShellResult result = Shell.Run("Get-ConsulMember -PetSet other -Session $session", ("session", session));
        Assert.Equal(
            ("SessionMismatch", ErrorCategory.InvalidArgument),
            (result.ErrorId, result.Errors[0].CategoryInfo.Category)
        );
    }

    [Fact]
    public async Task Session_is_rejected_for_an_object_from_another_cluster()
    {
        await using FakeShell other = await FakeShell.StartAsync();
        PSObject session = Shell.Ok("Connect-ConsulPetSet consul @kube").Output.Single();
        ShellResult result = Shell.Run(
            "Get-ConsulPetSet -KubeConfig $config | Get-ConsulPet -Session $session",
            ("config", other.Server.KubeConfig),
            ("session", session)
        );
        Assert.Equal("SessionMismatch", result.ErrorId);
        Assert.Empty(result.Output);
        Assert.Equal(
            3,
            Shell.Ok("Get-ConsulPetSet @kube | Get-ConsulPet -Session $session", ("session", session)).Output.Count
        );
        string folder = Path.GetDirectoryName(Server.KubeConfig)!,
            file = Path.GetFileName(Server.KubeConfig);
        Assert.Equal(
            3,
            Shell
                .Ok(
                    $"$null = $ExecutionContext.SessionState.Path.SetLocation('{folder}'); "
                        + $"Get-ConsulPet -KubeConfig ./{file} -Session $session",
                    ("session", session)
                )
                .Output.Count
        );
    }

    // A kubeconfig file changes, for example, when its token is rotated.
    [Fact]
    public async Task Session_reloads_a_changed_kubeconfig()
    {
        await using FakeShell other = await FakeShell.StartAsync(replicas: 5);
        string file = Path.Combine(Server.Folder, "turned");
        File.Copy(Server.KubeConfig, file);
        Shell.Ok("Connect-ConsulPetSet consul -KubeConfig $file", ("file", file));
        Assert.Equal(3, Shell.Ok("Get-ConsulPet").Output.Count);
        File.Copy(other.Server.KubeConfig, file, overwrite: true);
        File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddMinutes(1));
        Assert.Equal(5, Shell.Ok("Get-ConsulPet").Output.Count);
    }

    [Theory]
    [InlineData("no agent answers", "ConsulUnreachable")]
    [InlineData("no such set", "PetSetNotFound")]
    public void Failed_connection_opens_no_session(string fault, string errorId)
    {
        if (fault == "no agent answers")
        {
            Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        }

        Assert.Equal(
            errorId,
            Shell.Run($"Connect-ConsulPetSet {(fault == "no such set" ? "none-such" : "consul")} @kube").ErrorId
        );
        Assert.Empty(Shell.Ok("Get-ConsulSession").Output);
    }

    [Fact]
    public async Task Sets_with_the_same_name_in_two_clusters_have_separate_sessions()
    {
        await using FakeShell other = await FakeShell.StartAsync();
        Shell.Set("mine", Secret("mine"));
        Shell.Ok("Connect-ConsulPetSet consul @kube -Token $mine");
        Shell.Ok("Get-ConsulMember -PetSet consul -KubeConfig $config", ("config", other.Server.KubeConfig));
        Assert.Null(other.Set.Consul.LastToken);
    }

    [Theory]
    [InlineData("CACertificate")]
    [InlineData("ClientCertificate")]
    public void Missing_certificate_file_that_is_not_needed_causes_a_warning(string parameter)
    {
        ShellResult result = Shell.Ok($"Connect-ConsulPetSet consul @kube -{parameter} nope.pem");
        Assert.Matches("nope.pem' does not exist", Assert.Single(result.Warnings));
    }

    private static string Text(PSObject item, string property) =>
        item.Properties[property].Value?.ToString() ?? string.Empty;

    private static System.Security.SecureString Secret(string text) =>
        new System.Net.NetworkCredential(string.Empty, text).SecurePassword;
}
