using ConsulPets.Cluster.Tests.Storms;

namespace ConsulPets.Cluster.Tests.Operations;

/// <summary>A server loses its Pod only after a refusal that is known to concern the update method.</summary>
public sealed class RefusedResizeScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube -TimeoutSeconds 60";
    private const string MoreMemory = $"{Update} -Resources @{{ requests = @{{ cpu = '100m'; memory = '160Mi' }} }}";

    // The sandbox refuses like Kubernetes 1.36. The account of the operator cannot read nodes.
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Request_that_fits_no_node_is_refused_and_the_Pod_stays(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "capacity");
        using Shell operatorShell = ns.OperatorShell();
        using Shell administratorShell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        operatorShell.Bootstrap("consul", "-Replicas 1");
        string[] containers = ns.ServerContainers();

        // The second value also removes the request for CPU, which needs a new Pod.
        string[] requests = ["cpu = '900'; memory = '128Mi'", "memory = '50Ti'"];

        foreach (Shell shell in (Shell[])[operatorShell, administratorShell])
        {
            Assert.All(requests, request =>
                Assert.Equal(
                    "ChangeRejected",
                    shell.Run($"{Update} -Namespace {ns.Name} -Resources @{{ requests = @{{ {request} }} }}").ErrorId
                )
            );
        }

        Assert.Equal(containers, ns.ServerContainers());
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Policy_that_denies_the_resize_leads_to_a_new_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "policy");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        Dictionary<string, string> uids = ns.Api.PodUids();
        using var webhook = new AdmissionWebhook(ns, "pods/resize", "UPDATE", static _ => []) { DeniesUpdates = true };

        shell.Ok($"{MoreMemory} -WarningAction Stop");

        Assert.Single(ns.ReplacedPods(uids));
        Assert.Equal("160Mi", ReadMemory(ns));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Other_QoS_class_leads_to_a_new_Pod(ClusterKind cluster)
    {
        const string Amounts = "@{ cpu = '1'; memory = '256Mi' }";
        using var ns = new TestNamespace(cluster, "qos");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Resources @{{ requests = @{{ cpu = '100m' }}; limits = {Amounts} }}");
        Dictionary<string, string> uids = ns.Api.PodUids();

        shell.Ok($"{Update} -Resources @{{ requests = {Amounts}; limits = {Amounts} }} -WarningAction Stop");

        Assert.Single(ns.ReplacedPods(uids));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Unknown_refusal_that_the_dry_run_did_not_show_is_taken_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unknown");
        using var relay = new ApiRelay(ns, "relay");
        using Shell shell = ns.NewShell(relay.KubeConfig);
        shell.Bootstrap("consul", "-Replicas 1");
        string[] containers = ns.ServerContainers();
        relay.ChooseFailure = static request =>
            request.IsWrite && request.Body.Contains("160Mi", StringComparison.Ordinal) && IsResize(request)
                ? ApiFailure.UnknownRefusal
                : ApiFailure.None;

        ShellResult result = shell.Run(MoreMemory);

        Assert.Equal("ChangeRejected", result.ErrorId);
        Assert.Contains("has taken the change back", $"{result.Errors[0]}", StringComparison.Ordinal);
        Assert.Equal(containers, ns.ServerContainers());
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Webhook_that_fails_for_a_while_does_not_turn_a_resize_into_a_new_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "outage");
        using var relay = new ApiRelay(ns, "relay");
        using Shell shell = ns.NewShell(relay.KubeConfig);
        shell.Bootstrap("consul", "-Replicas 1");
        string[] containers = ns.ServerContainers();
        int resizeCount = 0;

        // The first request is the dry run for the plan.
        relay.ChooseFailure = request =>
            IsResize(request) && Interlocked.Increment(ref resizeCount) is >= 2 and <= 4
                ? ApiFailure.WebhookDown
                : ApiFailure.None;

        shell.Ok(MoreMemory);

        Assert.Equal(containers, ns.ServerContainers());
        Assert.Equal("160Mi", ReadMemory(ns));
    }

    [Scenario(ClusterKind.Real)]
    public void Failed_request_before_the_signal_keeps_the_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "hiccup");
        using var relay = new ApiRelay(ns, "relay");
        using Shell shell = ns.NewShell(relay.KubeConfig);
        shell.Bootstrap("consul", "-Replicas 1");
        Dictionary<string, string> uids = ns.Api.PodUids();
        int signalCount = 0;
        relay.ChooseFailure = request =>
            request.Query.Contains("kill -INT", StringComparison.Ordinal) && Interlocked.Increment(ref signalCount) == 1
                ? ApiFailure.Refused
                : ApiFailure.None;

        shell.Ok("Restart-ConsulPetSet consul @kube -InPlace");

        Assert.Empty(ns.ReplacedPods(uids));
        Assert.Equal((2, 1), (signalCount, ns.Restarts("consul-0")));
    }

    private static bool IsResize(ApiRequest request) => request.Path.EndsWith("/resize", StringComparison.Ordinal);

    private static string? ReadMemory(TestNamespace ns) =>
        ns.Api.Get("pods", "consul-0").At("spec.containers")[0].At("resources.requests.memory").GetString();
}
