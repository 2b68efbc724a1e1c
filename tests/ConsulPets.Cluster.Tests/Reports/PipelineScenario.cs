using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The scripts of the pipelines in docs/examples, and of the step in docs/pipelines.md.</summary>
public sealed partial class PipelineScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsOldImages = true)]
    public async Task Examples_check_report_and_upgrade(ClusterKind cluster)
    {
        // Both systems run the same scripts. GitHub first writes the kubeconfig.
        string[] gitHub = Scripts("run");
        string[] azure = Scripts("pwsh");
        Assert.Equal(4, azure.Length);
        Assert.Equal(azure, gitHub[..4].Select(static script => script.Split('\n', 2)[1]));

        using var ns = new TestNamespace(cluster, "pipeline");
        using Shell shell = ns.OperatorShell();
        using Shell reader = ns.ReaderShell();
        (string from, string to) = TestCluster.OldImages!.Value;
        shell.Set("image", from);
        shell.Bootstrap(
            "consul",
            "-ServerConfig @{ autopilot = @{ server_stabilization_time = '1s'; last_contact_threshold = '2s' } }"
        );

        await RunAsync("GitHub", $"{gitHub[0]}\n{gitHub[1]}", SetMode.Via is null ? reader.KubeConfig! : ns.KubeConfig);
        Assert.Equal(2, Directory.GetFiles(Path.Combine(ns.Folder, "reports")).Length);

        Assert.Matches(@"Data\s+Result : Passed", await RunAsync("Azure", azure[2], ns.KubeConfig));

        // A second run of the first job must not skip the approval.
        Assert.Contains(
            "Nothing to do",
            (await StepAsync("Azure", azure[2], ns.KubeConfig)).Output,
            StringComparison.Ordinal
        );
        Assert.Equal(1, Updated());
        Assert.Single(Directory.GetFiles(ns.Folder, "*.snap"));

        await RunAsync("GitHub", gitHub[3], ns.KubeConfig);
        Assert.Equal(3, Updated());
        Assert.False(ns.HasOperation());

        int Updated() => shell.Servers().Values.Count(server => server.Text("Image") == to);

        async Task<JobStep> StepAsync(string system, string script, string kubeConfig) =>
            await JobStep.RunAsync(
                system,
                ns.Folder,
                script,
                ("KUBECONFIG", system == "Azure" ? kubeConfig : Path.Combine(ns.Folder, "job.kubeconfig")),
                ("KUBECONFIG_TEXT", await File.ReadAllTextAsync(kubeConfig)),
                ("IMAGE", to),
                ("SNAPSHOTS", ns.Folder)
            );

        async Task<string> RunAsync(string system, string script, string kubeConfig)
        {
            JobStep step = await StepAsync(system, script, kubeConfig);
            Assert.True(
                step.ExitCode == 0 && (system != "Azure" || step.Errors.Length == 0),
                step.Errors + step.Output
            );
            Assert.Contains($"{ns.Name}/consul: Healthy", step.Summary, StringComparison.Ordinal);
            return step.Output;
        }
    }

    [SandboxFact]
    public async Task Nightly_cleanup_removes_a_dead_instance()
    {
        using var mesh = new MeshSet(TestCluster.Get(ClusterKind.Sandbox), "nightly");
        mesh.AllowCleaning();
        string[] dead = mesh.Register("gone", "old");
        string[] live = mesh.Register("consul-0", uid: null);
        JobStep step = await JobStep.RunAsync(
            "GitHub",
            mesh.Namespace.Folder,
            Scripts("run")[4],
            ("KUBECONFIG", Path.Combine(mesh.Namespace.Folder, "job.kubeconfig")),
            ("KUBECONFIG_TEXT", await File.ReadAllTextAsync(mesh.Namespace.KubeConfig))
        );
        Assert.True(step.ExitCode == 0, step.Errors + step.Output);
        Assert.Matches($"Service +{dead[0]} +the Pod", step.Output);
        Assert.Equal(live, mesh.Instances());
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

    internal static string[] Scripts(string key) =>
        [
            .. Directory
                .EnumerateFiles(Repository.PathOf("docs", "examples", key == "run" ? "github" : "azure"))
                .Order(StringComparer.Ordinal)
                .Append(Repository.PathOf("docs", "pipelines.md"))
                .SelectMany(static file => Script().Matches(File.ReadAllText(file)))
                .Where(script => script.Groups["key"].Value == key)
                .Select(static script =>
                    string.Join('\n', script.Groups["line"].Captures.Select(static line => line.Value))
                ),
        ];

    [GeneratedRegex(
        @"(?<key>run|pwsh): \|\n(?=(?<indent> +))(\k<indent>(?<line>.*)\n)+",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Script();
}
