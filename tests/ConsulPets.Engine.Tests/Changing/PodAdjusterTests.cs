using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Changing;

/// <summary>The messages are those of Kubernetes 1.34.</summary>
public sealed class PodAdjusterTests
{
    private const string Ratio = "memory max limit to request ratio per Container is 2, but provided ratio is 5.000000";
    private const string Policy =
        """admission webhook "validate.kyverno.svc-fail" denied the request: Pods must be in the mesh""";

    private readonly JsonObject pod = JsonNode
        .Parse(
            """
            {
              "metadata": { "labels": {}, "annotations": {} },
              "spec": { "containers": [{ "resources": { "requests": { "cpu": "100m", "memory": "128Mi" }, "limits": { "cpu": "1", "memory": "640Mi" } } }] }
            }
            """
        )!
        .AsObject();

    [Theory]
    [InlineData(
        "exceeded quota: q, requested: limits.memory=640Mi, used: limits.memory=1920Mi, limited: limits.memory=2Gi",
        "100m 128Mi 1 128Mi"
    )]
    [InlineData(
        "exceeded quota: q, requested: limits.memory=740Mi, used: limits.memory=1Gi, limited: limits.memory=1400Mi",
        "100m 128Mi 1 276Mi"
    )]
    [InlineData(
        "exceeded quota: q, requested: cpu=100m,limits.cpu=1, used: cpu=950m,limits.cpu=3, limited: "
            + "cpu=1,limits.cpu=3500m",
        "50m 128Mi 500m 640Mi"
    )]
    [InlineData("minimum memory usage per Container is 700Mi, but request is 128Mi", "100m 700Mi 1 700Mi")]
    [InlineData("maximum cpu usage per Container is 50m, but limit is 1", "50m 128Mi 50m 640Mi")]
    [InlineData("maximum memory usage per Pod is 512Mi, but limit is 775946240", "100m 128Mi 1 412Mi")]
    [InlineData($"[minimum cpu usage per Container is 200m, but request is 100m, {Ratio}]", "200m 320Mi 1 640Mi")]
    public void Pod_gets_resources_that_the_namespace_allows(string reason, string resources)
    {
        Assert.True(new PodAdjuster(pod).TryChange(new(reason)));

        Assert.Equal(resources, Resources());
    }

    [Theory]
    [InlineData(
        "exceeded quota: q, requested: limits.memory=640Mi, used: limits.memory=1921Mi, limited: limits.memory=2Gi"
    )]
    [InlineData(
        "exceeded quota: q, requested: limits.cpu=1,pods=1, used: limits.cpu=3,pods=3, limited: limits.cpu=3500m,pods=3"
    )]
    [InlineData("""violates PodSecurity "restricted:latest": runAsNonRoot != true""")]
    [InlineData(Policy)]
    public void Pod_stays_as_it_is_if_no_change_can_help(string reason)
    {
        Assert.False(new PodAdjuster(pod).TryChange(new(reason)));

        Assert.Equal("100m 128Mi 1 640Mi", Resources());
    }

    [Fact]
    public void Ratio_lowers_the_limit_if_a_quota_has_lowered_the_request()
    {
        var fit = new PodAdjuster(pod);

        fit.TryChange(new(Ratio));
        fit.TryChange(
            new(
                "exceeded quota: q, requested: requests.memory=320Mi, used: requests.memory=824Mi, "
                    + "limited: requests.memory=1Gi"
            )
        );
        fit.TryChange(new(Ratio));

        Assert.Equal("100m 200Mi 1 400Mi", Resources());
    }

    [Fact]
    public void Pod_accepts_sidecars_if_a_policy_denies_it()
    {
        string before = pod.ToJsonString();

        Assert.True(new PodAdjuster(Sidecars.DisableInjection(pod)).TryChange(new(Policy)));

        Assert.Equal(before, pod.ToJsonString());
    }

    private string Resources()
    {
        JsonNode resources = pod["spec"]!["containers"]![0]!["resources"]!;
        return $"{resources["requests"]!["cpu"]} {resources["requests"]!["memory"]} {resources["limits"]!["cpu"]} "
            + $"{resources["limits"]!["memory"]}";
    }
}
