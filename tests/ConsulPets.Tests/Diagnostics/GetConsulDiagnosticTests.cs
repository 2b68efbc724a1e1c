using System.IO.Compression;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>The log of each Pod that a test adds has a secret.</summary>
public sealed class GetConsulDiagnosticTests : FakeShellTest
{
    private const string Agent = """
        "image": "hashicorp/consul:1.21.4", "command": ["consul", "agent", "-retry-join=consul"]
        """;

    [Theory]
    [InlineData(""" "image": "shop", "command": ["sh", "-c", "consul agent -retry-join=consul & shop"] """)]
    [InlineData(""" "image": "shop", "command": ["sh", "-c", "echo for consul-k8s users; shop"] """)]
    public void Log_is_not_read_if_the_container_can_run_an_application(string container)
    {
        AddPod("shop", $$"""{ "name": "main", {{container}} }""");

        Assert.DoesNotContain("sesame", ReadPage("consul -Pod shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void Workload_with_only_hints_at_Consul_is_described_without_its_log()
    {
        AddPod(
            "shop",
            """
            { "name": "main", "image": "shop", "ports": [{ "containerPort": 8300 }],
              "volumeMounts": [{ "name": "a", "mountPath": "/consul/tls" }] }
            """
        );

        string page = ReadPage("shop");

        Assert.Contains("main ports: 8300", page, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Probe_of_an_application_shows_only_its_port()
    {
        AddPod(
            "shop",
            """
            { "name": "main", "image": "shop",
              "readinessProbe": { "httpGet": { "scheme": "HTTP", "port": 80, "path": "/sesame" } },
              "livenessProbe": { "exec": { "command": ["curl", "http://sesame@localhost/"] } } }
            """
        );

        string page = ReadPage("consul -Pod shop");

        Assert.Contains("main readiness probe: HTTP port 80\n", page, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Arguments_of_an_application_are_hidden_also_if_an_agent_has_the_same_name()
    {
        AddPod("pool", $$"""{ "name": "main", {{Agent}} }""");
        AddPod("shop", $$"""{ "name": "agent", {{Agent}} }, { "name": "main", "image": "shop", "args": ["sesame"] }""");

        Dictionary<string, string> files = Save();

        Assert.DoesNotContain("sesame", files["components/default/pod-shop/shop/pod.yaml"], StringComparison.Ordinal);
        Assert.Contains(
            "-retry-join=consul",
            files["components/default/pod-pool/pool/pod.yaml"],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Page_says_if_a_log_has_no_banner()
    {
        AddPod("pool", $$"""{ "name": "main", {{Agent}} }""");

        Assert.Matches("Pod pool: no log shows it", ReadPage("consul"));
    }

    [Fact]
    public void Control_plane_of_another_release_is_listed_if_it_uses_these_servers()
    {
        AddPod(
            "sync",
            """{ "name": "main", "env": [{ "name": "CONSUL_ADDRESSES", "value": "consul.default.svc" }] }"""
        );
        AddPod("other", """{ "name": "main", "env": [{ "name": "CONSUL_ADDRESSES", "value": "consul.other.svc" }] }""");

        string page = ReadPage("consul");

        Assert.Contains("Pod sync: ", page, StringComparison.Ordinal);
        Assert.DoesNotContain("Pod other", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Template_shows_how_it_differs_from_outdated_Pods()
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.Cluster.Change("default", "statefulsets", "consul", static set =>
        {
            set["spec"]!["template"]!["spec"]!["nodeSelector"] = new JsonObject { ["pool"] = "new" };
            set["status"]!["replicas"] = 3;
            set["status"]!["updatedReplicas"] = 0;
        });

        Assert.Matches(
            @"template, which 0 of 3 Pods have, differs in\n(      .*\n)* +placement: pool=new",
            ReadPage("consul")
        );
    }

    [Fact]
    public void Page_says_that_it_has_not_read_the_log_of_each_Pod()
    {
        foreach (string name in (string[])["pool-0", "pool-1", "pool-2"])
        {
            AddPod(name, $$"""{ "name": "main", {{Agent}} }""");
            Set.Cluster.Change("default", "pods", name, pod =>
            {
                pod["metadata"]!["ownerReferences"] = JsonNode.Parse("""[{ "kind": "DaemonSet", "name": "pool" }]""");
                pod["spec"]!["affinity"] = JsonNode.Parse(
                    $$"""
                    { "nodeAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": { "nodeSelectorTerms": [
                      { "matchFields": [{ "key": "metadata.name", "operator": "In", "values": ["{{name}}"] }] }] } } }
                    """
                );
            });
        }

        Assert.Contains("Logs of 2 Pods of pool: ", ReadPage("consul"), StringComparison.Ordinal);
    }

    [Fact]
    public void File_is_saved_without_the_permission_to_get_the_StatefulSet()
    {
        Server.On("GET", ".*/statefulsets/consul", static call => call.StatusAsync(403, "Forbidden", "forbidden"));

        Assert.Contains("summary.md", Save().Keys);
    }

    private string ReadPage(string arguments) =>
        $"{Shell.Ok($"Get-ConsulDiagnostic {arguments} @kube").Output.Single()}";

    private Dictionary<string, string> Save()
    {
        string path = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid()}.zip");
        try
        {
            Shell.Ok($"Save-ConsulDiagnostic consul '{path}' @kube");
            using ZipArchive zip = ZipFile.OpenRead(path);
            return zip.Entries.ToDictionary(static entry => entry.FullName, ReadText);
        }
        finally
        {
            File.Delete(path);
        }

        static string ReadText(ZipArchiveEntry entry)
        {
            using var reader = new StreamReader(entry.Open());
            return reader.ReadToEnd();
        }
    }

    private void AddPod(string name, string containers)
    {
        JsonNode pod = JsonNode.Parse(
            $$"""
            { "metadata": { "name": "{{name}}", "namespace": "default" }, "spec": { "containers": [{{containers}}] },
              "status": { "phase": "Running", "containerStatuses": [{ "name": "main", "state": { "running": {} } }] } }
            """
        )!;
        Set.Cluster.Put("pods", pod.AsObject());
        Server.On("GET", $".*/pods/{name}/log", static call =>
            call.TextAsync(200, "2026-01-01T00:00:00.0Z ERROR sesame\n")
        );
        Shell.Host.Clock = TestClock.Skipping();
    }
}
