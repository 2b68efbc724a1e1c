using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

public sealed partial class KubectlScenario
{
    [Scenario(ClusterKind.Sandbox, NeedsKubectl = true)]
    public void Kubectl_applies_scales_restarts_describes_and_deletes_a_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "kubectl");
        var kubectl = new Kubectl(ns);
        string manifest = ns.Fixture("article-statefulset.yaml");

        string[] applied = ["service/consul serverside-applied", "statefulset.apps/consul serverside-applied"];
        Assert.Equal(applied, kubectl.Run("apply --server-side -f -", manifest).Split('\n'));
        Assert.Equal(applied, kubectl.Run("apply --server-side -f -", manifest).Split('\n'));
        kubectl.Run("rollout status statefulset/consul --timeout=240s");
        Assert.Matches(@"(?m)^consul\s+3/3\s", kubectl.Run("get statefulsets"));
        Assert.Equal(3, Regex.Count(kubectl.Run("get pods -l app=consul"), @"(?m)^consul-[012]\s+1/1\s+Running\s+0\s"));

        Assert.Equal("statefulset.apps/consul scaled", kubectl.Run("scale statefulset consul --replicas=2"));
        kubectl.Run("wait --for=delete pod/consul-2 --timeout=240s");
        Assert.Equal(
            "statefulset.apps/consul scaled",
            kubectl.Run("scale statefulset consul --replicas=3 --current-replicas=2")
        );
        kubectl.Run("rollout status statefulset/consul --timeout=240s");
        Assert.Equal(["consul-0", "consul-1", "consul-2"], ns.Api.Names("pods"));

        Dictionary<string, string> uids = ns.Api.PodUids();
        Assert.Equal("statefulset.apps/consul restarted", kubectl.Run("rollout restart statefulset/consul"));
        kubectl.Run("rollout status statefulset/consul --timeout=240s");
        Assert.Equal(3, ns.ReplacedPods(uids).Count());
        Assert.Equal(2, Regex.Count(kubectl.Run("rollout history statefulset/consul"), @"(?m)^\d+\s"));

        Assert.Contains("Consul agent running!", kubectl.Run("logs consul-0"), StringComparison.Ordinal);
        Assert.Contains(
            "SuccessfulCreate",
            kubectl.Run("get events --field-selector involvedObject.name=consul"),
            StringComparison.Ordinal
        );
        Assert.Contains("Service Account", kubectl.Run("describe pod consul-0"), StringComparison.Ordinal);

        kubectl.Run("delete -f - --timeout=240s", manifest);
        kubectl.Run("wait --for=delete pod -l app=consul --timeout=240s");
        Assert.Empty(ns.Api.Names("statefulsets", "services", "pods"));
    }

    /// <summary>
    /// The ClusterRole has its real name and ends with the test, so this must not run on a cluster that others use.
    /// </summary>
    [SandboxFact(NeedsKubectl = true)]
    public void Documented_commands_give_an_account_the_rights_of_an_operator()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "bound");
        var kubectl = new Kubectl(ns);
        string account = ns.KubeConfigOf("stranger");
        foreach (Match command in RightsCommand().Matches(File.ReadAllText(Repository.PathOf("docs", "security.md"))))
        {
            string arguments = command
                .Value["kubectl ".Length..]
                .Replace("module/rights", Repository.PathOf("module", "rights"), StringComparison.Ordinal)
                .Replace("--namespace demo", $"--namespace {ns.Name}", StringComparison.Ordinal)
                .Replace("demo:operator", $"{ns.Name}:stranger", StringComparison.Ordinal);

            // New versions of kubectl create objects with Protocol Buffers, which the sandbox does not read.
            kubectl.Run("apply --server-side -f -", kubectl.Run($"{arguments} --dry-run=client -o yaml"));
        }

        using Shell shell = ns.NewShell(account);
        shell.Bootstrap("consul", "-Replicas 1 -Ephemeral");
        shell.Ok("Remove-ConsulPetSet consul @kube");
        kubectl.Run("delete clusterrole consulpets-operator");
        Assert.Equal("KubernetesForbidden", shell.Run("Get-ConsulPetSet @kube").ErrorId);
    }

    [SandboxFact(NeedsKubectl = true)]
    public void Command_of_the_sandbox_page_creates_a_namespace()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "kubectl");
        var kubectl = new Kubectl(ns);
        string[] commands = File.ReadLines(Repository.PathOf("docs", "sandbox.md"))
            .Single(static line => line.StartsWith("kubectl create namespace", StringComparison.Ordinal))[
                "kubectl ".Length..
            ]
            .Split(" | kubectl ");

        kubectl.Run(commands[1], kubectl.Run(commands[0]));
        Assert.Equal("namespace/demo", kubectl.Run("get namespace demo -o name"));
    }

    [GeneratedRegex("(?m)^kubectl (apply -f module/rights/.*|create rolebinding .*)$", RegexOptions.CultureInvariant)]
    private static partial Regex RightsCommand();
}
