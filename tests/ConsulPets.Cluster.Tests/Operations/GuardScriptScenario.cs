using System.Text.Json;
using ConsulPets.Cluster.Tests.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>The start guard with other ports and variables, and with the script of an earlier version.</summary>
public sealed class GuardScriptScenario
{
    private const string Annotation = "consulpets.io/start-guard";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Guard_ends_if_an_argument_moves_the_HTTP_port(ClusterKind cluster) =>
        AssertGuardEnds(cluster, new PlainSet { Arguments = "-http-port=8080" });

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Guard_ends_if_a_file_moves_the_HTTP_port(ClusterKind cluster)
    {
        // The entry point of the image writes this variable to a file.
        const string Settings = """{"addresses": {"http": "0.0.0.0"}, "ports": {"http": 8080}}""";
        var manifest = new PlainSet { Variables = $"{{ name: CONSUL_LOCAL_CONFIG, value: '{Settings}' }}" };
        AssertGuardEnds(cluster, manifest);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Guard_runs_the_consul_command_only_if_a_variable_can_break_the_request(ClusterKind cluster)
    {
        const string Log = "/dev/shm/consulpets-guard/log";
        using var ns = new TestNamespace(cluster, "guardvariable");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        Assert.DoesNotContain("check_monitors", ns.Api.Run("consul-0", "cat", Log), StringComparison.Ordinal);
        WaitUntilGuardHasEnded(ns);

        string output = ns.Api.Run("consul-0", "sh", "-c", "CONSUL_CACERT=/missing consul agent -help 2>&1");

        Assert.StartsWith("==> Start guard: none", output, StringComparison.Ordinal);
        Assert.Contains("/missing", ns.Api.Run("consul-0", "cat", Log), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Script_of_0_7_0_is_no_drift_and_stays_until_the_user_renews_it(ClusterKind cluster) =>
        AssertScriptStays(cluster, ReadRecordedScript("0.7"));

    [Scenario(ClusterKind.Sandbox)]
    public void Script_of_0_9_is_no_drift_and_stays_until_the_user_renews_it(ClusterKind cluster) =>
        AssertScriptStays(cluster, ReadRecordedScript("0.9"));

    [Scenario(ClusterKind.Sandbox)]
    public void Script_of_0_7_1_is_no_drift_and_stays_until_the_user_renews_it(ClusterKind cluster)
    {
        string path = Repository.PathOf("tests", "released", "0.7", "start-guard-0.7.1.txt");
        AssertScriptStays(cluster, File.ReadAllText(path));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Update_that_needs_new_Pods_renews_the_script_of_0_10(ClusterKind cluster)
    {
        const string Update = "Update-ConsulPetSet consul @kube -Label @{ team = 'a' }";
        using var ns = new TestNamespace(cluster, "renewguard");
        using Shell shell = ns.OperatorShell();
        string earlierScript = ReadRecordedScript("0.10");
        shell.Set("earlier", earlierScript);
        shell.Bootstrap("consul", $"-Replicas 1 -Annotation @{{ '{Annotation}' = $earlier }}");
        shell.None("Compare-ConsulPetSet consul @kube");

        Assert.Contains("start guard changes", shell.Show($"{Update} -WhatIf"), StringComparison.Ordinal);
        shell.Ok(Update);

        Assert.Contains("watch_bootstrap", ScriptOf(ns.Api.Get("pods", "consul-0")), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Update_of_a_Helm_release_also_renews_the_script(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "renewchart");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.Set("earlier", ReadRecordedScript("0.10"));
        shell.Ok($"Update-ConsulPetSet consul-server @kube -StartGuard -Annotation @{{ '{Annotation}' = $earlier }}");

        string plan = shell.Show("Update-ConsulPetSet consul-server @kube -Label @{ team = 'a' } -WhatIf");

        Assert.Contains("start guard changes", plan, StringComparison.Ordinal);
    }

    private static void AssertScriptStays(ClusterKind cluster, string earlierScript)
    {
        using var ns = new TestNamespace(cluster, "oldguard");
        using var folder = new SavedData();
        using Shell shell = ns.OperatorShell();
        shell.Set("earlier", earlierScript);
        shell.Set("export", Path.Combine(folder.Path, "consul.yaml"));
        shell.Bootstrap("consul", $"-Replicas 1 -Annotation @{{ '{Annotation}' = $earlier }}");
        Dictionary<string, string> pods = ns.Api.PodUids();
        shell.Ok("Export-ConsulPetSet consul @kube -Path $export");

        shell.None("Compare-ConsulPetSet consul @kube");
        shell.Bootstrap("consul", "-Replicas 1");
        shell.Ok("New-ConsulPetSet @kube -Manifest $export");
        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard");
        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard -Image $other");
        shell.Ok("Update-ConsulPetSet consul @kube -Image $image");
        Assert.Empty(ns.ReplacedPods(pods));

        shell.Ok($"Update-ConsulPetSet consul @kube -Annotation @{{ '{Annotation}' = $null }}");
        Assert.NotEqual(earlierScript, ScriptOf(ns.Api.Get("pods", "consul-0")));
        shell.None("Compare-ConsulPetSet consul @kube -Manifest $export");
    }

    private static void AssertGuardEnds(ClusterKind cluster, PlainSet manifest)
    {
        using var ns = new TestNamespace(cluster, "guardport");
        using Shell shell = ns.OperatorShell();
        string statefulSet = manifest
            .StatefulSet(ns.Cluster.ConsulImage)
            .Replace("replicas: 3", "replicas: 1", StringComparison.Ordinal)
            .Replace("expect=3", "expect=1", StringComparison.Ordinal)
            .Replace(":8500", ":8080", StringComparison.Ordinal);
        ns.Api.Create($"{manifest.ServiceManifest}\n---\n{statefulSet}");
        shell.WaitUntilStable();

        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard");

        string response = ns.Api.Run("consul-0", "curl", "-si", "127.0.0.1:8080/v1/status/leader");
        Assert.Contains(StartGuardScenario.Guarded, response, StringComparison.Ordinal);
        WaitUntilGuardHasEnded(ns);
        Assert.Equal(0, ns.Restarts("consul-0"));
    }

    private static void WaitUntilGuardHasEnded(TestNamespace ns) =>
        Wait.Until(
            () => !ns.Api.Run("consul-0", "ps").Contains("-node=guard", StringComparison.Ordinal),
            "the agent of the guard does not end"
        );

    private static string ReadRecordedScript(string release)
    {
        string path = Repository.PathOf("tests", "released", release, "open.json");
        using var recording = JsonDocument.Parse(File.ReadAllText(path));
        IEnumerable<JsonElement> objects = recording.RootElement.At("before").EnumerateArray();
        return ScriptOf(objects.Single(item => item.At("kind").ValueEquals("StatefulSet")).At("spec.template"));
    }

    private static string ScriptOf(JsonElement pod) =>
        pod.At("metadata.annotations").GetProperty(Annotation).GetString()!;
}
