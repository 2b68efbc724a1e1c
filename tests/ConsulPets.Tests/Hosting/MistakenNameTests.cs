namespace ConsulPets.Tests.Hosting;

/// <summary>A pet set, a server, or a file in the place of one of the others.</summary>
public sealed class MistakenNameTests : FakeShellTest
{
    [Theory]
    [InlineData("./x.snap", "x.snap")]
    [InlineData("x.snap", "x.snap")]
    [InlineData("/backups/today", "today")]
    [InlineData("./x.snap consul", "x.snap")]
    [InlineData("./", "Z.snap")]
    public void Snapshot_is_saved_to_a_path_in_the_first_position(string arguments, string file) =>
        Assert.Matches(
            $"Save a snapshot of default/consul to '.*{file}'",
            Shell.Show($"Save-ConsulSnapshot {arguments} @kube -WhatIf")
        );

    [Theory]
    [InlineData("consul")]
    [InlineData("consul, consul-1")]
    [InlineData("default/consul -AllNamespaces")]
    public void Name_of_a_pet_set_lists_its_servers(string arguments) =>
        Assert.Equal(3, Shell.Ok($"Get-ConsulPet {arguments} @kube").Output.Count);

    [Theory]
    [InlineData("Get-ConsulPetSet", null)]
    [InlineData("Get-ConsulPetSet consul", "PetSetNotFound")]
    [InlineData("Get-ConsulService", "PetSetNotFound")]
    public void Misspelled_namespace_is_reported_as_missing_if_namespaces_can_be_read(string command, string? errorId)
    {
        Assert.Contains("Namespace 'defualt' does not exist.", Run(), StringComparison.Ordinal);

        Server.On("GET", "/api/v1/namespaces", static call => call.StatusAsync(403, "Forbidden", "forbidden"));
        Assert.Contains("Namespace 'defualt' has no ", Run(), StringComparison.Ordinal);

        string Run()
        {
            ShellResult result = Shell.Run($"{command} -Namespace defualt @kube");
            Assert.Equal(errorId, result.ErrorId);
            Assert.Empty(result.Warnings);
            return errorId is null ? Shell.Host.Screen : result.Errors[0].ToString();
        }
    }

    [Fact]
    public void Name_of_a_server_gets_its_log()
    {
        Server.On("GET", ".*/log", 200, "2026-01-02T03:04:05.1Z first\n");
        Assert.Single(Shell.Ok("Get-ConsulPetLog consul-1 @kube").Output);
        Assert.Contains(Server.Requests, static request =>
            request.Path.EndsWith("/consul-1/log", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(
        "Restart-ConsulPetSet consul-0",
        "PetSetNotFound",
        "is a server of the pet set 'consul'.*Restart-ConsulPet,"
    )]
    [InlineData("Remove-ConsulPetSet consul-0", "PetSetNotFound", "is a server of the pet set 'consul'")]
    [InlineData("Move-ConsulLeader consul-1", "PetSetNotFound", "run: Move-ConsulLeader consul -To consul-1 ")]
    [InlineData("Restart-ConsulPet consul", "PetNotFound", "Restart-ConsulPetSet")]
    [InlineData("Get-ConsulMember cosnul", "MemberNotFound", "run: Get-ConsulMember")]
    [InlineData("Save-ConsulDiagnostic ./x.zip", "PetSetNotFound", "is a path.*-Path")]
    [InlineData("Compare-ConsulPetSet consul.yaml", "PetSetNotFound", "is a path.*-Manifest")]
    [InlineData("Test-ConsulPetSet ./x.snap", "PetSetNotFound", "is a path.*Test-ConsulSnapshot")]
    [InlineData("New-ConsulPetSet ./consul.yaml", "NameInvalid", "-Manifest")]
    [InlineData("Get-ConsulSnapshotKey consul", "SnapshotUnreadable", "Get-ConsulBackup")]
    public void Error_names_the_right_command(string command, string id, string expected)
    {
        ShellResult result = Shell.Run($"{command} @kube");
        Assert.Equal(id, result.ErrorId);
        Assert.Matches(expected, $"{result.Errors[0]} {result.Errors[0].ErrorDetails.RecommendedAction}");
        Assert.Empty(Server.Writes);
    }
}
