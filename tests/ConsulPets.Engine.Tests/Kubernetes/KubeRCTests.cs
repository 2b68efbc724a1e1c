namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>The policy for credential plugins in kubectl's preferences. The plugin is bin/plugin, in PATH.</summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class KubeRCTests : IDisposable
{
    private const string Header = "apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n";
    private const string DenyAll = $"{Header}credentialPluginPolicy: DenyAll\n";
    private const string Allowlist = $"{Header}credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: ";
    private const string Runs = "^ran$";

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-kuberc-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [LinuxTheory]
    [InlineData(DenyAll, "^CredentialPluginNotAllowed.*'plugin'.*kuberc.*DenyAll")]
    [InlineData($"{DenyAll}unknown: field", "DenyAll")]
    [InlineData($"{Header}credentialPluginPolicy: AllowAll\ncredentialPluginPolicy: DenyAll", "DenyAll")]
    [InlineData($"{Header}<<: {{ credentialPluginPolicy: DenyAll }}", "DenyAll")]
    [InlineData(
        $"# note\n---\n[broken\n---\napiVersion: kubectl.config.k8s.io/v9\nkind: Preference\n---\n{DenyAll}",
        "DenyAll"
    )]
    [InlineData($"{Header}---\n{DenyAll}", Runs)]
    [InlineData("apiVersion: kubectl.config.k8s.io/v1alpha1\nkind: Preference\ncredentialPluginPolicy: DenyAll", Runs)]
    [InlineData($"{Header}credentialPluginPolicy: AllowAll", Runs)]
    [InlineData($"{Header}credentialPluginPolicy: denyall", "^CredentialPluginNotAllowed.*'denyall'")]
    [InlineData($"{Header}credentialPluginAllowlist: [{{ command: plugin }}]", "must be Allowlist")]
    [InlineData(Allowlist, "missing or empty")]
    [InlineData($"{Allowlist}[]", "missing or empty")]
    [InlineData($"{Allowlist}[{{ command: plugin }}, {{ comand: other }}]", "no command")]
    [InlineData($"{Allowlist}[{{ command: plugin }}, {{ command: /bin/../other }}]", "normalized")]
    [InlineData($"{Allowlist}[{{ command: other }}]", "^CredentialPluginNotAllowed.*command: .*/bin/plugin")]
    public async Task Policy_is_read_as_kubectl_reads_it(string kuberc, string expected) =>
        Assert.Matches(expected, await RunAsync(kuberc));

    [LinuxTheory]
    [InlineData("plugin", "command: plugin", true)]
    [InlineData("plugin", "name: plugin", true)]
    [InlineData("plugin", "command: @/bin/plugin", true)]
    [InlineData("@/bin/plugin", "command: plugin", true)]
    [InlineData("./bin/../bin/plugin", "command: plugin", true)]
    [InlineData("./other/plugin", "command: @/other/plugin", true)]
    [InlineData("./other/plugin", "command: plugin", false)]
    [InlineData("./other/plugin", "command: other/plugin", false)]
    [InlineData("plugin", "command: @/other/plugin", false)]
    public async Task Allowlist_compares_the_paths_of_programs(string command, string entry, bool isAllowed) =>
        Assert.Matches(isAllowed ? Runs : "NotAllowed", await RunAsync($"{Allowlist}[{{ {entry} }}]", command));

    [LinuxTheory]
    [InlineData(DenyAll, "KUBERC", "off", Runs)]
    [InlineData(DenyAll, "KUBECTL_KUBERC", "False", Runs)]
    [InlineData(DenyAll, "KUBECTL_KUBERC", "0", "DenyAll")]
    [InlineData(DenyAll, "KUBERC", "@/missing", Runs)]
    [InlineData(DenyAll, "KUBERC", "@/.kube/kuberc", "DenyAll")]
    [InlineData($"{DenyAll}[broken", "KUBERC", "", Runs)]
    [InlineData($"{DenyAll}[broken", "KUBERC", "@/.kube/kuberc", "no valid")]
    [InlineData($"{Allowlist}[{{ name: a, command: plugin }}]", "KUBERC", "@/.kube/kuberc", "no valid")]
    [InlineData("# credentialPluginPolicy: DenyAll\n[broken", "KUBERC", "@/.kube/kuberc", Runs)]
    [InlineData("", "KUBERC", "@/.kube/kuberc", Runs)]
    public async Task Variables_select_the_file(string kuberc, string name, string value, string expected) =>
        Assert.Matches(expected, await RunAsync(kuberc, variable: (name, value)));

    [LinuxFact]
    public async Task Plugin_does_not_run_if_the_file_is_not_valid_text() =>
        Assert.Matches("^CredentialPluginNotAllowed.*kuberc' is not valid UTF-8", await RunAsync($"{DenyAll}# \0"));

    // Returns the token of the plugin, or the error.
    private async Task<string> RunAsync(string kuberc, string command = "plugin", (string, string)? variable = null)
    {
        const string Script = "#!/bin/sh\necho '{\"status\":{\"token\":\"ran\"}}'\n";
        Write("bin/plugin", Script);
        Write("other/plugin", Script);
        Write(".kube/kuberc", kuberc);
        Write(
            "config",
            $$"""
            current-context: dev
            contexts: [{ name: dev, context: { cluster: c, user: u } }]
            clusters: [{ name: c, cluster: { server: 'https://127.0.0.1' } }]
            users: [{ name: u, user: { exec: { apiVersion: client.authentication.k8s.io/v1, command: {{command}} } } }]
            """
        );
        (string name, string value) = variable ?? ("KUBERC", string.Empty);
        using var chosen = new EnvironmentVariables((name, value.Replace("@", folder)));
        using var defaults = new EnvironmentVariables(("HOME", folder), ("PATH", $"{folder}/bin/:/usr/bin:/bin"));
        ClusterAccess access = KubeConfigLoader.Load(new ClusterChoice(Path.Combine(folder, "config"), null));
        try
        {
            return (await access.Credentials.GetAsync(null, Token)).Authorization!["Bearer ".Length..];
        }
        catch (ConsulPetsException exception)
        {
            return $"{exception.ErrorId} {exception.Message} {exception.Advice.Format(new CommandScope())}";
        }
    }

    private void Write(string name, string text)
    {
        string path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text.Replace("@", folder));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}
