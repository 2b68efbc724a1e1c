using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Storage;

namespace ConsulPets.Model.Tests.Operations;

public class VolumeReplacementTests
{
    private static readonly StorageSettings Wanted = new(2, "fast");

    // One letter for each volume: it is right, small and expandable, or of another class.
    private static StorageObservation Volumes(string letters) =>
        new(
            Wanted,
            false,
            StatefulSetCopyState.Missing,
            [
                .. letters.Select(
                    static (letter, n) =>
                        new DataVolume(
                            $"data-consul-{n}",
                            $"consul-{n}",
                            new(letter == 's' ? 1 : 2, letter == 'o' ? "slow" : "fast"),
                            2,
                            true
                        )
                ),
            ]
        );

    private static VolumeReplacement Plan(string volumes, string state = "healthy", string? canary = null)
    {
        OperationRequest reset = Given.Request(OperationKind.Reset);
        OperationObservation observation = Given.Observation(
            state == "no leader" ? Given.Healthy().NoLeader() : Given.Healthy(state == "two servers" ? 2 : 3)
        );
        OperationState? stored =
            state == "Reset"
                ? OperationPlanner
                    .Decide(reset with { NamedServers = ["consul-2"], RunId = "earlier" }, observation)
                    .Step!.State
            : Enum.TryParse(state, out OperationKind kind) ? Given.State(kind, observation.Shape)
            : null;
        return VolumeReplacement.Plan(reset, canary, Wanted, Volumes(volumes), observation with { State = stored });
    }

    [Theory]
    [InlineData("roo", "healthy", null, "consul-1, consul-2")]
    [InlineData("roo", "healthy", "CONSUL-2", "consul-2")]
    [InlineData("roo", "healthy", "consul-0", "consul-1, consul-2")]
    [InlineData("ssr", "healthy", null, "")]
    [InlineData("rrr", "Reset", null, "consul-2")]
    [InlineData("ror", "Reset", null, "consul-2, consul-1")]
    [InlineData("ror", "Reset", "consul-1", "consul-2")]
    public void The_named_servers_are_those_that_lose_their_volume(
        string volumes,
        string state,
        string? canary,
        string named
    )
    {
        VolumeReplacement plan = Plan(volumes, state, canary);
        Assert.Equal((named, null, false), (string.Join(", ", plan.Servers), plan.Refusal, plan.IsDone));
        IEnumerable<string> restarted = plan.Preview?.Steps.Select(static step => step.Server).OfType<string>() ?? [];
        Assert.Equal(plan.Servers.Order(), restarted.Union(plan.LaterServers).Order());
    }

    [Theory]
    [InlineData("rro", "no leader", ErrorId.NoConsulLeader, false)]
    [InlineData("ro", "two servers", ErrorId.QuorumWouldBeLost, false)]
    [InlineData("rro", "Update", ErrorId.OperationInProgress, false)]
    [InlineData("rrs", "Suspend", ErrorId.PetSetIsSuspended, false)]
    [InlineData("rrr", "Update", ErrorId.OperationInProgress, true)]
    [InlineData("rrs", "Update", null, true)]
    [InlineData("rrs", "no leader", null, false)]
    public void A_replacement_needs_a_healthy_set_but_an_expansion_does_not(
        string volumes,
        string state,
        ErrorId? refusal,
        bool isBusy
    )
    {
        VolumeReplacement plan = Plan(volumes, state);
        Assert.Equal((refusal, isBusy), (plan.Refusal?.ErrorId, plan.BusyRefusal is not null));
    }

    [Fact]
    public void Nothing_is_done_if_the_volumes_have_the_settings() => Assert.True(Plan("rrr").IsDone);

    [Theory]
    [InlineData("rrr", "", null)]
    [InlineData("roo", "consul-1, consul-2", null)]
    [InlineData("oor", "consul-1", ErrorId.PetSetChanged)]
    public void Only_named_volumes_are_replaced_after_an_interrupted_reset(
        string volumes,
        string replaced,
        ErrorId? error
    )
    {
        VolumeReplacement plan = Plan("ror", "Reset");
        (OperationRequest reset, PlanRefusal? unconfirmed) = plan.PlanRemainingReset(Wanted, Volumes(volumes));
        Assert.Equal(
            (true, replaced, error),
            (plan.ChecksAgain, string.Join(", ", reset.NamedServers!), unconfirmed?.ErrorId)
        );
    }

    [Fact]
    public void Refusal_for_a_small_set_says_that_the_volumes_are_replaced()
    {
        PlanRefusal refusal = Plan("ro", "two servers").Refusal!;

        Assert.Matches("needs new volumes.*Resize-ConsulPetSet", $"{refusal.Message} {refusal.Advice}");
    }
}
