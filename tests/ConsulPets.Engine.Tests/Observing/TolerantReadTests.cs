namespace ConsulPets.Engine.Tests.Observing;

public sealed class TolerantReadTests : FakeClusterTest
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(47);

    [Fact]
    public async Task Slow_Kubernetes_API_is_not_reported_as_a_slow_server()
    {
        Lab.Server.TimeOut("GET", "/api/v1/nodes", Limit);

        ObservedFailure? failure = await TolerantRead.CatchFailureAsync(
            token => Lab.Cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, token),
            Limit,
            Token
        );

        Assert.Equal("The Kubernetes API did not respond in time.", failure?.Message);
        Assert.Equal(ErrorId.ClusterUnreachable, failure?.ErrorId);
    }

    [Fact]
    public async Task Slow_server_is_reported_as_one_although_its_request_passes_the_Kubernetes_API()
    {
        PetSetObservation set = await Lab.ObserveAsync();
        Lab.Server.TimeOut("GET", ".*/v1/peerings", Limit);

        ObservedFailure? failure = await TolerantRead.CatchFailureAsync(
            token => Lab.Cluster.Agent(set).LookUpAsync("peerings", "peering:read", token),
            Limit,
            Token
        );

        Assert.Equal("A server did not respond in time.", failure?.Message);
        Assert.Equal(ErrorId.PodUnreachable, failure?.ErrorId);
    }
}
