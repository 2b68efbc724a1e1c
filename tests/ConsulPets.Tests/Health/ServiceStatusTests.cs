namespace ConsulPets.Tests.Health;

/// <summary>A service whose status is not the healthy one must not pass, unless a line says why it may.</summary>
public sealed class ServiceStatusTests
{
    private const string Call =
        @"Pod/api:|Deployment:|Service:|ServiceIntentions:|v1/operator/autopilot/health|v1/discovery-chain/api"
        + @"|v1/health/(\w+/api|connect/web\S+merge)";

    private static readonly Excuses Harmless = new()
    {
        [@"^Pod/api: status\.(phase|conditions\.(?!Ready)|(initC|c)ontainerStatuses)"] =
            "The kubelet derives Ready from it.",
        [@"^Pod/api: is missing"] = "The recording cannot answer the search for the Pod, so the checks are skipped.",
        [@"^Deployment:"] = "It sums up the Pods, and each Pod is judged.",
        [@"^(Service|ServiceIntentions): is missing"] = "What Consul still has from the object is judged.",
        [@"observedGeneration|lastSyncedTime"] = "It changes only after the object has changed.",
        [@"hostIPs|podIPs|EnableTagOverride|AccessLogs|Expose|Default is|VirtualIPs"] = "It is not about health.",
        [@"autopilot/health: (Healthy|FailureTolerance|.*(SerfStatus|Leader is|Voter is))"] =
            "The health of each voter in the Raft configuration is judged.",

        [@"Checks is empty"] = "Consul sends requests to an instance without checks.",
        [@"merge-central-config: .*Status is"] = "A caller's proxy works unless it is critical.",
        [@"\?stale: .*Upstreams is empty"] = "A service need not call another one.",
        [@"ui/nodes\?stale: (is empty|[\w-]+\.Services is empty)"] = "Nothing says that a service should exist.",
        [@"ui/nodes\?stale: node-\d\.Checks"] = "No service is registered at these client agents.",
    };

    [Theory]
    [InlineData("(Test-ConsulService api -From web @set).Result", Call)]
    [InlineData("(Get-ConsulService web -Instance @set).Status", @"v1/health/\w+/web\?stale:")]
    [InlineData("(Get-ConsulService @set).Status", @"v1/internal/ui/nodes\?stale:")]
    public async Task Changed_status_does_not_pass_for_an_hour(string script, string subjects)
    {
        await using RecordedCluster cluster = await RecordedCluster.StartAsync("chart");
        Assert.False(HasFinding(null));

        Harmless.AssertNoFalsePass(cluster.GenerateChanges(subjects), HasFinding);

        bool HasFinding(ClusterChange? change)
        {
            ShellResult result = cluster.Run(script, change);
            Assert.Empty(result.Errors);
            Assert.NotEmpty(result.Output);
            return result.Output.Any(static word => $"{word}" is not ("Passed" or "Skipped" or "Passing"));
        }
    }
}
