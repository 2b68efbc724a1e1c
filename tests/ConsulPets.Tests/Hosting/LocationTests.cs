using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Relative paths start at PowerShell's location.</summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class LocationTests : FolderTest
{
    [Fact]
    public void Relative_KUBECONFIG_follows_the_location_and_a_session_keeps_its_file()
    {
        File.Copy(
            Server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = "other", Context = "other" }),
            Path.Combine(Folder, "config")
        );
        string[] lines = Run(
            $"{Cd(Server.Folder)} (Get-ConsulPetSet).Context; {Cd(Folder)} (Get-ConsulPetSet).Context; "
                + $"$null = Connect-ConsulPetSet consul; {Cd(Server.Folder)} (Get-ConsulPetSet).Context",
            ("KUBECONFIG", "./config")
        );
        Assert.Equal(["fake", "other", "other"], lines);
    }

    [Fact]
    public void Session_stays_in_its_context_if_the_current_context_changes()
    {
        string other = Server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = "other", Context = "other" });
        string current = Path.Combine(Folder, "current");
        string[] lines = Run(
            $"$null = Connect-ConsulPetSet consul; [IO.File]::WriteAllText('{current}', 'current-context: "
                + "other'); (Get-ConsulPetSet).Context",
            ("KUBECONFIG", string.Join(Path.PathSeparator, current, Server.KubeConfig, other))
        );
        Assert.Equal(["fake"], lines);
    }

    [Theory]
    [InlineData("", "./config")]
    [InlineData("-KubeConfig ./config", "none")]
    public void Completion_finds_a_relative_kubeconfig(string parameter, string variable)
    {
        File.Copy(Server.KubeConfig, Path.Combine(Folder, "config"));
        string[] lines = Run(
            $"{Cd(Folder)} $line = 'Get-ConsulPetSet {parameter} -Context '; "
                + "foreach ($try in 1..50) { if ('fake' -in (TabExpansion2 $line "
                + "$line.Length).CompletionMatches.CompletionText) { 'completed'; break } }",
            ("KUBECONFIG", variable)
        );
        Assert.Equal(["completed"], lines);
    }

    [Theory]
    [InlineData("CONSUL_HTTP_TOKEN_FILE")]
    [InlineData("CONSUL_CACERT")]
    [InlineData("CONSUL_CAPATH")]
    [InlineData("CONSUL_CLIENT_CERT")]
    public void Relative_file_in_a_variable_of_Consul_starts_at_the_location(string variable) =>
        Assert.Contains(
            $"'{Path.Combine(Folder, "missing")}'",
            Assert.Single(Run($"{Cd(Folder)} Get-ConsulMember -Address {Server.Address}", (variable, "missing"))),
            StringComparison.Ordinal
        );

    [UnixFact]
    public void Credential_plugin_runs_in_the_location()
    {
        string config = Server.WriteKubeConfig(
            new FakeKubeConfigOptions { FileName = "exec", Account = FakeAccount.ExecPlugin }
        );
        File.AppendAllText(Path.Combine(Server.Folder, "plugin.sh"), "echo here > plugin-ran\n");
        Shell.Ok($"{Cd(Folder)} Get-ConsulPetSet -KubeConfig '{config}'");
        Assert.Equal("here\n", Read("plugin-ran"));
    }

    [Theory]
    [InlineData("Save-ConsulSnapshot consul -Path x.snap @kube")]
    [InlineData("Get-ConsulSnapshot x.snap")]
    [InlineData("Get-ConsulSnapshot *.snap")]
    [InlineData("Get-ConsulPetSet -KubeConfig config")]
    public void Location_outside_the_file_system_is_reported(string command)
    {
        ShellResult result = Shell.Run($"{Cd("Variable:")} {command}");
        Assert.Equal("InvalidArgument", result.ErrorId);
        Assert.Contains("is not in the file system", result.Errors[0].Exception.Message, StringComparison.Ordinal);
    }

    // The tests' PowerShell has no Set-Location.
    private static string Cd(string path) => $"$null = $ExecutionContext.SessionState.Path.SetLocation('{path}');";

    private string[] Run(string script, params (string Name, string? Value)[] environment)
    {
        using var variables = new EnvironmentVariables(environment);
        ShellResult result = Shell.Run(script);
        return [.. result.Output.Select(static item => $"{item}"), .. result.Errors.Select(static error => $"{error}")];
    }
}
