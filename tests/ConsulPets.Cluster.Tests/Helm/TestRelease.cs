using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>A release of the fixture chart, and the shell of an administrator who has one version of Helm.</summary>
internal sealed class TestRelease : IDisposable
{
    public const string Update = "Update-ConsulRelease consul -Chart $chart";

    private readonly string program;
    private readonly string chart;

    /// <param name="program">The program of Helm. Null for the newest.</param>
    /// <param name="chart">Null for the fixture chart.</param>
    public TestRelease(ClusterKind cluster, string purpose, string? program = null, string? chart = null)
    {
        this.program = program ?? Helm.Programs[0];
        this.chart = chart ?? HelmRelease.Chart;
        Namespace = new TestNamespace(cluster, purpose);
        Helm = new Helm(Namespace, this.program);
        Shell = CreateShell(Namespace, this.program);
        Shell.Set("chart", this.chart);
    }

    public TestNamespace Namespace { get; }

    public Helm Helm { get; }

    public Shell Shell { get; }

    public ClusterApi Api => Namespace.Api;

    public JsonElement Set => Api.Get("statefulsets", HelmRelease.Set);

    public string Strategy => Set.At("spec.updateStrategy.type").GetString()!;

    /// <summary>The status of each revision, with the oldest one first.</summary>
    public string[] Statuses =>
        [
            .. JsonDocument
                .Parse(Helm.Run("history consul --output=json"))
                .RootElement.EnumerateArray()
                .Select(static revision => revision.At("status").GetString()!),
        ];

    /// <summary>The image of each server.</summary>
    public string[] Images =>
        [.. Servers.Select(server => Api.Get("pods", server).At("spec.containers")[0].At("image").GetString()!)];

    public string[] Servers => [.. Api.Names("pods").Where(static name => name[..^1] == $"{HelmRelease.Set}-").Order()];

    public static Shell CreateShell(TestNamespace ns, string program)
    {
        Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.Cluster.AdminKubeConfig,
                ["*-Consul*:Namespace"] = ns.Name,
            }
        );
        UseHelm(shell, program);
        return shell;
    }

    /// <summary>Installs the chart without protections, and waits until its servers are healthy.</summary>
    public void Install(string values = "server.replicas=3")
    {
        string image = Namespace.Cluster.ConsulImage;
        Helm.Run($"install consul {chart} --set global.image={image},global.imageK8S={image},{values}");
        Shell.Ok($"Wait-ConsulPetSet {HelmRelease.Set}");
    }

    /// <summary>Returns the path of a file with the images and other values, as a user keeps it in Git.</summary>
    public string WriteValues(string image, string otherValues = "")
    {
        string path = Path.Combine(Namespace.Folder, "values, from Git.yaml");
        File.WriteAllText(path, $"global: {{ image: '{image}', imageK8S: '{image}' }}\n{otherValues}");
        return path;
    }

    /// <summary>Runs a command that must fail without a new revision, a held set, or a restarted server.</summary>
    /// <returns>The message and the recommended action.</returns>
    public string AssertRefused(string errorId, string command)
    {
        string[] statuses = Statuses;
        string spec = Set.At("spec").GetRawText();

        ShellResult result = Shell.Run(command);

        Assert.True(errorId == result.ErrorId, $"{command}: {result.ErrorId}: {string.Join('\n', result.Errors)}");
        Assert.Equal(statuses, Statuses);
        Assert.Equal(spec, Set.At("spec").GetRawText());
        Assert.DoesNotContain(Api.Names("configmaps"), static name => name.Contains("trial", StringComparison.Ordinal));
        return $"{result.Errors[0]} {result.Errors[0].ErrorDetails?.RecommendedAction}";
    }

    /// <summary>Checks that Helm's revision is deployed, and that the command has given everything back.</summary>
    public void AssertComplete(string image)
    {
        Assert.Equal("deployed", Statuses[^1]);
        Assert.Equal("RollingUpdate", Strategy);
        Assert.DoesNotContain("consulpets.io/release-change\":\"", Set.GetRawText(), StringComparison.Ordinal);
        Assert.All(Images, actualImage => Assert.Equal(image, actualImage));
    }

    /// <summary>Runs a command in a process that is killed after its first write of another kind.</summary>
    /// <inheritdoc cref="KilledProcess.Run"/>
    public string? RunAndKill(string command, IEnumerable<string> skippedWrites) =>
        KilledProcess.Run(
            Namespace,
            $"${{alias:helm}} = (Get-Command '{program}').Path; $chart = '{chart}'; {command} -Namespace {Namespace.Name}",
            skippedWrites,
            Namespace.Cluster.AdminKubeConfig
        );

    public void Dispose()
    {
        Shell.Dispose();
        Namespace.Dispose();
    }

    public static void UseHelm(Shell shell, string program) => shell.Set("alias:helm", program);
}
