using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

// Stages are written as the first letters for gossip, TLS, and ACLs: Off, Prepared, Accepted, Sent, Required.
public class ProtectionPlannerTests
{
    [Theory]
    [InlineData("OOO", "Gossip Tls Acl", false, "AAA")]
    [InlineData("OOO", "Gossip Tls Acl", true, "AAA SSA RRR")]
    [InlineData("AAA", "Gossip Tls Acl", false, "")]
    [InlineData("OOO", "Acl", true, "OOA OOR")]
    [InlineData("ORR", "Gossip", true, "PRR ARR SRR RRR")]
    [InlineData("RRR", "Gossip Tls Acl", true, "")]
    public void No_rollout_skips_a_stage(string from, string features, bool enforce, string rollouts) =>
        Assert.Equal(
            rollouts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Stages),
            ProtectionPlanner.PlanRollouts(Request(features, enforce), new(Given.Healthy(), Stages(from)))
        );

    [Fact]
    public void Interrupted_stage_is_completed_first()
    {
        OperationState state = Given.State(OperationKind.Update, new(3, 2, false, "new")) with
        {
            Purpose = RunPurpose.Protection,
            TemplateHash = "new",
        };
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0")
            .Workload(workload => workload with { HasOperation = true, Operation = state });

        Assert.Equal(
            [Stages("SOO"), Stages("ROO")],
            ProtectionPlanner.PlanRollouts(Request("Gossip", enforce: true), new(set, Stages("SOO")))
        );
    }

    [Fact]
    public void Set_that_would_lose_servers_or_clients_is_refused()
    {
        Assert.Null(Refusal(Given.Healthy()));
        Assert.Contains("fewer than three", Refusal(Given.Healthy(1)), StringComparison.Ordinal);
        Assert.Contains(
            "other sets",
            Refusal(Given.Healthy().Plus(Given.Member("machine-7"))),
            StringComparison.Ordinal
        );
        Assert.Contains("being updated", Refusal(Given.Healthy().Outdated("consul-0")), StringComparison.Ordinal);
        Assert.Contains("would also require ACLs", Refusal(Given.Healthy(), "AOO"), StringComparison.Ordinal);

        static string? Refusal(PetSetObservation set, string stages = "OOO") =>
            ProtectionPlanner.Check(Request("Gossip Acl", enforce: true), new(set, Stages(stages)))?.Message;
    }

    [Fact]
    public void Refusal_suggests_only_a_preview_of_enforcing() =>
        Assert.EndsWith(
            "-Gossip -Enforce -WhatIf",
            ProtectionPlanner
                .Check(Request("Gossip Acl", enforce: true), new(Given.Healthy(), Stages("AOO")))!
                .RecommendedAction,
            StringComparison.Ordinal
        );

    [Fact]
    public void Helm_release_gets_the_values_of_the_selected_features()
    {
        ObservedWorkload release = Given.StatefulSet() with
        {
            TemplateLabels = new Dictionary<string, string> { ["chart"] = "consul-helm" },
        };

        string action = ProtectionAdvice.CreateExternalConfigRefusal(release, [SecurityFeature.Tls]).RecommendedAction;

        Assert.Contains("1. global.tls.enabled=true", action, StringComparison.Ordinal);
        Assert.DoesNotContain("gossip", action, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Tls", @"closes the plain gRPC port.*Sidecars.*\n1\. global\.tls\.enabled=true")]
    [InlineData("Gossip", @"^(?!.*gRPC).*all client agents.*\n1\. ")]
    public void Helm_release_gets_the_effect_on_clients_before_the_steps(string feature, string pattern)
    {
        ObservedWorkload release = Given.StatefulSet() with
        {
            TemplateLabels = new Dictionary<string, string> { ["chart"] = "consul-helm" },
        };
        Assert.Matches(
            pattern,
            ProtectionAdvice
                .CreateExternalConfigRefusal(release, [Enum.Parse<SecurityFeature>(feature)])
                .RecommendedAction
        );
    }

    private static ProtectionRequest Request(string features, bool enforce) =>
        new([.. features.Split(' ').Select(Enum.Parse<SecurityFeature>)], enforce);

    private static ProtectionStages Stages(string letters)
    {
        ProtectionStage[] stages =
        [
            .. letters.Select(static letter =>
                Enum.GetValues<ProtectionStage>().Single(stage => $"{stage}"[0] == letter)
            ),
        ];
        return new(stages[0], stages[1], stages[2]);
    }
}
