using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Security;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

public sealed class AdmissionPreconditionsTests
{
    private static readonly OperationRequest Grow = Given.Request(OperationKind.Resize) with { Replicas = 5 };
    private static readonly OperationRequest Shrink = Grow with { Replicas = 1 };
    private static readonly OperationRequest Restart = Given.Request(OperationKind.Restart);

    [Fact]
    public void Only_a_shrinking_set_creates_no_Pods()
    {
        Assert.True(OperationPreconditions.CreatesPods(Grow, replicas: 3));
        Assert.True(OperationPreconditions.CreatesPods(Restart, replicas: 3));
        Assert.False(OperationPreconditions.CreatesPods(Shrink, replicas: 3));
    }

    [Fact]
    public void Servers_start_empty_in_a_reset_in_a_growing_set_and_without_a_volume()
    {
        PetSetObservation set = Given.Healthy();

        Assert.True(OperationPreconditions.StartsEmptyServers(Given.Request(OperationKind.Reset), set));
        Assert.True(OperationPreconditions.StartsEmptyServers(Grow, set));
        Assert.True(
            OperationPreconditions.StartsEmptyServers(
                Restart,
                set.Pod("consul-1", static pod => pod with { KeepsData = false })
            )
        );
        Assert.False(OperationPreconditions.StartsEmptyServers(Shrink, set));
        Assert.False(OperationPreconditions.StartsEmptyServers(Restart, set));
    }

    [Fact]
    public void Only_a_new_server_needs_the_gossip_key_of_the_others()
    {
        var otherKey = new Result<GossipKeyUse>(new GossipKeyUse("stored", []));

        AssertRefuses(ErrorId.GossipKeyDiffers, Check(Grow, otherKey));
        Assert.Null(Check(Given.Request(OperationKind.Resume), otherKey));
    }

    [Fact]
    public void Set_grows_although_its_gossip_key_cannot_be_read()
    {
        var failure = new ObservedFailure(ErrorId.KubernetesForbidden, "Denied.", "Ask.");

        Assert.Null(Check(Grow, new Result<GossipKeyUse>(failure)));
    }

    private static Blocker? Check(OperationRequest request, Result<GossipKeyUse> keys) =>
        AdmissionPreconditions.CheckNewServer(
            Given.Healthy().View(request).Observed(observation => observation with { GossipKeys = keys })
        );
}
