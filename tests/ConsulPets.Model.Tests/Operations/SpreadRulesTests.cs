using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Each letter is a server in that zone. The first server is about to get a new Pod.</summary>
public sealed class SpreadRulesTests
{
    private static readonly Dictionary<string, string> NoLabels = [];

    [Theory]
    [InlineData("aabbc", "", false)]
    [InlineData("aabbc", "c", true)]
    [InlineData("abbcc", "c", false)]
    [InlineData("abc", "c", false)]
    [InlineData("aabbc", "a", false)]
    public void Server_is_kept_out_if_it_shares_one_of_too_few_zones(string servers, string lostZone, bool isKeptOut) =>
        Assert.Equal(isKeptOut, IsKeptOut(servers, lostZone, honorsTaints: true, []));

    [Theory]
    [InlineData("aabbc", false)]
    [InlineData("aabb", true)]
    public void Lost_zone_still_counts_if_taints_are_ignored(string servers, bool isKeptOut) =>
        Assert.Equal(isKeptOut, IsKeptOut(servers, "c", honorsTaints: false, []));

    [Fact]
    public void Empty_zone_helps_only_if_the_volume_can_move_there()
    {
        var ownZone = new LabelSelector(new Dictionary<string, string> { [PlacementRules.ZoneLabel] = "a" }, []);

        Assert.False(IsKeptOut("aabb", "", honorsTaints: true, []));
        Assert.True(IsKeptOut("aabb", "", honorsTaints: true, [ownZone]));
        Assert.True(IsKeptOut("aabb", "", honorsTaints: true, volumeAffinity: null));
    }

    [Fact]
    public void Refusal_names_the_role_only_if_it_assumes_the_zone_of_the_volume()
    {
        Assert.Matches("operator.yaml", Check("aabb", "", honorsTaints: true, volumeAffinity: null)!.Advice.ToString());
        Assert.DoesNotMatch("operator.yaml", Check("aabb", "c", honorsTaints: false, [])!.Advice.ToString());
    }

    private static bool IsKeptOut(
        string servers,
        string lostZone,
        bool honorsTaints,
        LabelSelector[]? volumeAffinity
    ) => Check(servers, lostZone, honorsTaints, volumeAffinity) is not null;

    private static PlanRefusal? Check(
        string servers,
        string lostZone,
        bool honorsTaints,
        LabelSelector[]? volumeAffinity
    )
    {
        var rule = new SpreadingRule(SpreadingForm.Even, PlacementRules.ZoneLabel) { MinDomains = 3, MaxSkew = 1 };
        var spread = new EnforcedSpread(rule, new LabelSelector(NoLabels, []), HonorsAffinity: true, honorsTaints);
        OperationObservation observation = Given.Observation() with
        {
            Placement = new() { EnforcedSpreads = [spread] },
        };
        var taint = new ObservedTaint("node.kubernetes.io/unreachable", "", "NoSchedule");
        IEnumerable<ObservedNode> nodes =
            from zone in (string[])["a", "b", "c"]
            let labels = new Dictionary<string, string> { [PlacementRules.ZoneLabel] = zone }
            select new ObservedNode(zone, labels, zone != lostZone, Cordoned: false, zone == lostZone ? [taint] : []);
        var rules = new SpreadRules(
            new OperationView(Given.Request(OperationKind.Restart), observation),
            [.. nodes],
            [.. servers.Select(static (zone, index) => new PlacedPod($"consul-{index}", $"{zone}", NoLabels))]
        );
        return rules.Check(Given.Pod("consul-0") with { Node = servers[..1] }, volumeAffinity);
    }
}
