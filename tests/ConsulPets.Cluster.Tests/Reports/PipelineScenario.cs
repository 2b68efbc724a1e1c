using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The scripts of the pipelines in docs/examples, and of the step in docs/pipelines.md.</summary>
public sealed partial class PipelineScenario
{
    private const string GitHub = "GitHub";
    private const string Azure = "Azure";

    private enum Step
    {
        CheckBeforeDeployment,
        CompareKeys,
        ImportKeys,
        RemoveReports,
        NightlyCheck,
        UpdateFirstServer,
        UpdateOtherServers,
        CleanUp,
    }

    [Fact]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Each_script_is_a_step_of_these_tests()
    {
        int steps = Enum.GetValues<Step>().Length;
        Assert.Equal(steps, ReadExamples(GitHub).Length);

        // The cleanup has an example only for GitHub.
        Assert.Equal(steps - 1, ReadExamples(Azure).Length);

        Assert.All(Enum.GetValues<Step>(), static step => FindExample(GitHub, step));
        Assert.All(Enum.GetValues<Step>().Except([Step.CleanUp]), static step => FindExample(Azure, step));
    }

    [SandboxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Reader_checks_a_secured_set_and_writes_reports()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "pipeline");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", ShortTimers);
        using var secrets = new JobSecrets(ns, shell);
        string reports = Path.Combine(ns.Folder, "reports");
        shell.WaitUntilStable();

        foreach (string system in (string[])[GitHub, Azure])
        {
            AssertHealthy(ns, await RunAsWrittenAsync(ns, system, Step.CheckBeforeDeployment, secrets));

            AssertHealthy(ns, await RunAsWrittenAsync(ns, system, Step.NightlyCheck, secrets));
            Assert.Equal(["consul.html", "consul.xml"], Directory.GetFiles(reports).Select(Path.GetFileName).Order());

            await RunAsync(ns, system, Step.RemoveReports, ns.KubeConfig);
            Assert.Empty(Directory.GetFiles(reports));
        }
    }

    [SandboxFact]
    public async Task Upgrade_jobs_can_be_retried_on_a_secured_set()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "pipeline");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", ShortTimers);
        using var secrets = new JobSecrets(ns, shell);
        string image = ns.Cluster.OtherConsulImage;
        shell.WaitUntilStable();

        foreach (string system in (string[])[GitHub, Azure])
        {
            await RunAsWrittenAsync(ns, system, Step.UpdateFirstServer, secrets, ("IMAGE", image));
            Assert.Equal(1, CountServers(shell, image));
        }

        foreach (string system in (string[])[Azure, GitHub])
        {
            AssertHealthy(ns, await RunAsWrittenAsync(ns, system, Step.UpdateOtherServers, secrets, ("IMAGE", image)));
            Assert.Equal(3, CountServers(shell, image));
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsOldImages = true)]
    public async Task Examples_check_report_and_upgrade(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pipeline");
        using Shell shell = ns.OperatorShell();
        using Shell reader = ns.ReaderShell();
        (string from, string to) = TestCluster.OldImages!.Value;
        shell.Set("image", from);
        shell.Bootstrap(
            "consul",
            "-ServerConfig @{ autopilot = @{ server_stabilization_time = '1s'; last_contact_threshold = '2s' } }"
        );

        string kubeConfig = SetMode.Via is null ? reader.KubeConfig! : ns.KubeConfig;
        AssertHealthy(ns, await RunAsync(ns, GitHub, Step.CheckBeforeDeployment, kubeConfig));
        AssertHealthy(ns, await RunAsync(ns, GitHub, Step.NightlyCheck, kubeConfig));
        Assert.Equal(2, Directory.GetFiles(Path.Combine(ns.Folder, "reports")).Length);

        JobStep first = await RunAsync(ns, Azure, Step.UpdateFirstServer, ns.KubeConfig, ("IMAGE", to));
        AssertHealthy(ns, first);
        Assert.Matches(@"Data\s+Result : Passed", first.Output);

        // A second run of the first job must not skip the approval.
        JobStep retry = await RunAsync(ns, Azure, Step.UpdateFirstServer, ns.KubeConfig, ("IMAGE", to));
        Assert.Contains("Nothing to do", retry.Output, StringComparison.Ordinal);
        Assert.Equal(1, CountServers(shell, to));
        Assert.Single(Directory.GetFiles(ns.Folder, "*.snap"));

        AssertHealthy(ns, await RunAsync(ns, GitHub, Step.UpdateOtherServers, ns.KubeConfig, ("IMAGE", to)));
        Assert.Equal(3, CountServers(shell, to));
        Assert.False(ns.HasOperation());
    }

    [SandboxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Nightly_cleanup_removes_a_dead_instance()
    {
        using var mesh = new MeshSet(TestCluster.Get(ClusterKind.Sandbox), "nightly");
        mesh.AllowCleaning();
        string[] dead = mesh.Register("gone", "old");
        string[] live = mesh.Register("consul-0", uid: null);

        JobStep step = await RunAsync(mesh.Namespace, GitHub, Step.CleanUp, mesh.Namespace.KubeConfig);

        Assert.Matches($"Service +{dead[0]} +the Pod", step.Output);
        Assert.Equal(live, mesh.Instances());
    }

    [Theory]
    [InlineData(GitHub)]
    [InlineData(Azure)]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Keys_are_imported_with_the_reader_role_and_a_token(string system)
    {
        Example import = FindExample(system, Step.ImportKeys);

        Assert.Equal(("reader", "SHOP_WRITER_TOKEN"), (import.Role, import.TokenSecret));
    }

    [Fact]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Azure_approval_waits_for_a_day_in_a_job_that_lasts_longer()
    {
        string approval = File.ReadAllText(Repository.PathOf("docs", "examples", "azure", "upgrade.yml"))
            .Split("- job: ")
            .Single(static job => job.StartsWith("approval", StringComparison.Ordinal));
        int[] minutes =
        [
            .. approval
                .Split("timeoutInMinutes: ")
                .Skip(1)
                .Select(static rest => int.Parse(rest.Split('\n')[0], CultureInfo.InvariantCulture)),
        ];
        Assert.True(minutes is [> 1440, 1440], approval);
    }

    // Older versions report hidden keys to no token, so a comparison needs a management token there.
    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.11")]
    public async Task Pull_request_shows_the_keys_that_the_merge_imports(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pipeline-keys");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        using var secrets = new JobSecrets(ns, shell);
        string folder = Directory.CreateDirectory(Path.Combine(ns.Folder, "config", "shop")).FullName;

        foreach (string system in (string[])[GitHub, Azure])
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "system"), system);
            ns.Api.PutKey("consul-0", "shop/old");

            JobStep comparison = await RunAsWrittenAsync(ns, system, Step.CompareKeys, secrets);
            JobStep import = await RunAsWrittenAsync(ns, system, Step.ImportKeys, secrets);

            Assert.Matches("(?s)Removed.*shop/old.*shop/system", comparison.Output);
            Assert.Matches("Wrote 1 key.*Deleted 1 key", import.Output);
        }
    }

    // Runs a step with only the role and the token that the example names.
    private static Task<JobStep> RunAsWrittenAsync(
        TestNamespace ns,
        string system,
        Step step,
        JobSecrets secrets,
        params (string Name, string Value)[] variables
    )
    {
        Example example = FindExample(system, step);
        if (example.TokenSecret.Length > 0)
        {
            variables = [.. variables, ("CONSUL_HTTP_TOKEN", secrets.GetToken(example.TokenSecret))];
        }

        return RunAsync(ns, system, step, secrets.GetKubeConfig(example.Role), variables);
    }

    // Runs a step, which must succeed.
    private static async Task<JobStep> RunAsync(
        TestNamespace ns,
        string system,
        Step step,
        string kubeConfig,
        params (string Name, string Value)[] variables
    )
    {
        // On GitHub, the script writes the kubeconfig.
        (string, string)[] environment =
        [
            ("KUBECONFIG", system == Azure ? kubeConfig : Path.Combine(ns.Folder, "job.kubeconfig")),
            ("KUBECONFIG_TEXT", await File.ReadAllTextAsync(kubeConfig)),
            ("SNAPSHOTS", ns.Folder),
            .. variables,
        ];
        string script = FindExample(system, step).Script;
        JobStep result = await JobStep.RunAsync(system, ns.Folder, script, environment);
        Assert.True(result.ExitCode == 0, $"{script}\n{result.Errors}{result.Output}");
        Assert.True(system != Azure || result.Errors.Length == 0, $"{script}\n{result.Errors}");
        return result;
    }

    private static void AssertHealthy(TestNamespace ns, JobStep step) =>
        Assert.Contains($"{ns.Name}/consul: Healthy", step.Summary, StringComparison.Ordinal);

    private static int CountServers(Shell shell, string image) =>
        shell.Servers().Values.Count(server => server.Text("Image") == image);

    private static Example FindExample(string system, Step step)
    {
        (string file, string name) = step switch
        {
            Step.CheckBeforeDeployment => ("deploy.yml", "Check Consul"),
            Step.CompareKeys => ("keys.yml", "Compare the keys"),
            Step.ImportKeys => ("keys.yml", "Import the keys"),
            Step.RemoveReports => ("nightly.yml", "Remove earlier reports"),
            Step.NightlyCheck => ("nightly.yml", "Check Consul"),
            Step.UpdateFirstServer => ("upgrade.yml", "Update the first server"),
            Step.UpdateOtherServers => ("upgrade.yml", "Update the other servers"),
            Step.CleanUp => ("pipelines.md", "Clean up Consul"),
            _ => throw new ArgumentOutOfRangeException(nameof(step)),
        };
        return ReadExamples(system).Single(example => example.File == file && example.Name == name);
    }

    private static Example[] ReadExamples(string system)
    {
        string key = system == GitHub ? "run" : "pwsh";
        string folder = Repository.PathOf("docs", "examples", system.ToLowerInvariant());
        IEnumerable<string> files = Directory
            .EnumerateFiles(folder)
            .Order(StringComparer.Ordinal)
            .Append(Repository.PathOf("docs", "pipelines.md"));
        return
        [
            .. from file in files
            let text = File.ReadAllText(file)
            from script in Script().Matches(text)
            where script.Groups["key"].Value == key
            select ParseExample(Path.GetFileName(file), text, script),
        ];
    }

    private static Example ParseExample(string fileName, string file, Match script)
    {
        string before = file[..script.Index];
        string after = file[(script.Index + script.Length)..];

        // The name and the variables of a step follow the script in Azure DevOps, and precede it on GitHub.
        string variables = script.Groups["key"].Value == "pwsh" ? after.Split("- ")[0] : before.Split("- ")[^1];
        return new Example(
            fileName,
            StepName().Match(variables).Groups["name"].Value,
            string.Join('\n', script.Groups["line"].Captures.Select(static line => line.Value)),
            LastRole().Match(before).Groups["role"].Value.ToLowerInvariant(),
            TokenSecret().Match(variables).Groups["name"].Value
        );
    }

    [GeneratedRegex(
        @"\b(?<role>[a-z]+)[._]kubeconfig",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase | RegexOptions.RightToLeft
    )]
    private static partial Regex LastRole();

    [GeneratedRegex(@"CONSUL_HTTP_TOKEN: [^A-Z]*(?<name>\w+)", RegexOptions.CultureInvariant)]
    private static partial Regex TokenSecret();

    [GeneratedRegex("(name|displayName): (?<name>.+)", RegexOptions.CultureInvariant)]
    private static partial Regex StepName();

    // A YAML block, or a single line.
    [GeneratedRegex(
        @" (?<key>run|pwsh): (\|\n(?=(?<indent> +))(\k<indent>(?<line>.*)\n)+|(?<line>.+))",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Script();

    /// <param name="TokenSecret">The name of the secret with the Consul token. Empty if the step has none.</param>
    private sealed record Example(string File, string Name, string Script, string Role, string TokenSecret);
}
