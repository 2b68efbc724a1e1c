using System.IO.Compression;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed class DiagnosticScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void File_of_a_secured_set_contains_no_secret_and_lists_what_is_missing_without_quorum(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "diagnostic");
        using Shell shell = ns.OperatorShell();
        using Shell reader = ns.ReaderShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimersWithoutLeaving}");
        Wait.Until(() => Save(ns, shell, "healthy").Length == 0, () => Read(ns, "healthy/summary.txt"));
        Assert.Contains(
            shell.Servers()["consul-1"].Text("NodeId"),
            Read(ns, "healthy/servers/consul-0/raft.json"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "DiagnosticExists",
            shell.Run($"Save-ConsulDiagnostic consul '{ns.Folder}/healthy.zip' @kube").ErrorId
        );
        Assert.Equal(
            "DiagnosticUnwritable",
            shell.Run($"Save-ConsulDiagnostic consul '{ns.Folder}/none/x.zip' @kube").ErrorId
        );
        AssertCapacity(shell);

        try
        {
            AssertBrokenSet(ns, shell, reader);
        }
        finally
        {
            // The search covers the extracted files, and would also find the secrets that this test put into the
            // objects.
            ns.Api.Delete("statefulsets", "consul");
            Wait.Until(() => ns.Api.Names("pods", "controllerrevisions").Length == 0, "the set is not deleted");
        }

        ns.AssertNoSecretLeaked();
    }

    private static void AssertCapacity(Shell shell)
    {
        Assert.Matches(@"consul-\d has \S+i of \S+i free in /", shell.WaitForCheck("Disk", "Passed").Text("Detail"));
        Assert.Matches(@"consul-\d uses [1-9]\d*Mi for data", shell.WaitForCheck("Memory", "Passed").Text("Detail"));
        Assert.Contains(
            "the leader keeps its log for",
            shell.WaitForCheck("CatchUp", "Passed").Text("Detail"),
            StringComparison.Ordinal
        );

        // The mesh is on by default since Consul 1.14.
        Assert.Matches(
            "^The service mesh is off|^The root certificate of the mesh is valid until 2",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq MeshCA").Text("Detail")
        );
    }

    private static void AssertBrokenSet(TestNamespace ns, Shell shell, Shell reader)
    {
        // Someone writes secrets into the manifests, and adds an init container that prints them and fails.
        string secrets = $"{ns.Api.ConsulToken("consul")} {ns.GossipKey("consul")}";
        ns.Api.Patch(
            "configmaps",
            ns.ConfigMapOf("consul-0"),
            """{ "metadata": { "annotations": { "note": "password = 'sesame-map'" } } }"""
        );
        ns.Api.Patch(
            "statefulsets",
            "consul",
            $$"""
            { "metadata": { "annotations": { "kubectl.kubernetes.io/last-applied-configuration": "{\"a\":\"sesame-applied\"}" } },
              "spec": { "updateStrategy": { "type": "OnDelete", "rollingUpdate": null }, "template": { "spec": { "initContainers": [{
                "name": "prepare", "image": "{{ns.Cluster.ConsulImage}}", "env": [{ "name": "DB_PASSWORD", "value": "sesame-variable" }],
                "command": ["sh", "-c", "echo $DB_PASSWORD {{secrets}}; echo disk is full; exit 1"] }] } } } }
            """
        );
        Wait.Until(() => ns.Api.Names("controllerrevisions").Length > 1, "the controller does not see the template");
        ns.Api.KillPods("consul-1", "consul-2");
        Wait.Until(
            () =>
                reader
                    .Run("Get-ConsulPetLog consul @kube -Previous -Tail 1 | Where-Object Message -eq 'disk is full'")
                    .Output.Count == 2,
            "the logs of the init containers are missing"
        );

        Wait.Until(() => shell.Leader().Length == 0, "the last server still reports a leader");
        Wait.Until(
            () => !Save(ns, shell, "operator").Any(static part => Regex.IsMatch(part, "^checks|metrics|consul-0:")),
            () => Read(ns, "operator/summary.txt")
        );
        Assert.Contains(
            "servers/consul-1: Consul does not run",
            Read(ns, "operator/summary.txt"),
            StringComparison.Ordinal
        );
        shell.WaitForCheck("Disk", "Passed");
        reader.WaitForCheck("Disk", "Skipped");
        Assert.Contains("Failed", Read(ns, "operator/checks.txt"), StringComparison.Ordinal);
        Assert.Contains("Gauges", Read(ns, "operator/servers/consul-0/metrics.json"), StringComparison.Ordinal);

        // A reader cannot read the Secrets, so only names and forms show what is secret.
        const string Log = "reader/servers/consul-1/prepare.log";
        Wait.Until(
            () => Save(ns, reader, "reader").Length > 0 && Read(ns, Log).Length > 0,
            () => Read(ns, "reader/summary.txt")
        );
        Assert.Matches("Get-ConsulPetLog consul -Pet consul-1 -Container prepare", Read(ns, Log));
        Assert.DoesNotContain(Directory.GetFiles(ns.Folder, "*", SearchOption.AllDirectories), static file =>
            File.ReadAllText(file).Contains("sesame", StringComparison.Ordinal)
        );
    }

    // Saves and extracts a file, and returns the missing parts.
    private static string[] Save(TestNamespace ns, Shell shell, string name)
    {
        string path = Path.Combine(ns.Folder, name);
        var missing =
            (IList<string>)
                shell.One($"Save-ConsulDiagnostic consul '{path}.zip' @kube -Force").Properties["Missing"].Value;
        ZipFile.ExtractToDirectory($"{path}.zip", path, overwriteFiles: true);
        return [.. missing];
    }

    // A part can be missing in one attempt.
    private static string Read(TestNamespace ns, string file) =>
        Path.Combine(ns.Folder, file) is var path && File.Exists(path) ? File.ReadAllText(path) : string.Empty;
}
