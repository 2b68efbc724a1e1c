using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Trouble that has lasted has a cause, and nothing suggests waiting for it.</summary>
public sealed class LastingTroubleTests
{
    private static readonly string[] All = ["consul-0", "consul-1", "consul-2"];

    private static readonly Dictionary<
        string,
        (Func<DateTimeOffset, PetSetObservation> Since, string Detail)
    > Troubles = new()
    {
        ["no response"] = (
            static since => Started(Given.Healthy().NoConsul("connection refused"), since),
            "connection refused"
        ),
        ["no first election"] = (
            static since =>
                Started(
                    GivenServers
                        .Leaderless(3, [.. All.Select(GivenServers.Empty)])
                        .Consul(static consul => consul with { Peers = [] }),
                    since
                ),
            "first election cannot take place"
        ),
        ["no leader, and no probe"] = (
            static since =>
                Started(
                    GivenServers.Leaderless(
                        3,
                        [
                            .. All.Select(name =>
                                GivenServers.Survivor(name, voters: All) with
                                {
                                    TimeSinceLeaderContact = Given.Now - since,
                                }
                            ),
                        ]
                    ),
                    Given.Now.AddHours(-1)
                ),
            "elections have failed"
        ),
        ["Pod that does not start"] = (
            static since =>
                Given
                    .Healthy()
                    .Pod("consul-1", pod =>
                        pod with
                        {
                            Ready = false,
                            Running = false,
                            Phase = "Pending",
                            Created = since,
                        }
                    ),
            "consul-1 is not ready"
        ),
        ["Pod that does not end"] = (
            static since =>
                Given
                    .Healthy()
                    .Pod("consul-1", pod => pod with { Ready = false, Deleting = true, DeletionDue = since }),
            "has not ended"
        ),
        ["Pod that is not created"] = (
            static since =>
                Given
                    .Healthy()
                    .WithoutPod("consul-2")
                    .Is("consul-2", ConsulMemberStatus.Left)
                    .Workload(workload => workload with { ChangedAt = since }),
            "only 2 of 3 Pods"
        ),
    };

    public static TheoryData<string> Names => [.. Troubles.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Trouble_that_has_lasted_has_a_cause_and_no_wait(string name)
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Of(Troubles[name].Since(Given.Now.AddSeconds(-80)))
            .Diagnosed()
            .Run();

        Assert.NotNull(checks[0].Cause);
        Assert.Contains(Troubles[name].Detail, checks[0].Detail, StringComparison.Ordinal);
        Assert.DoesNotContain(checks, static check => check.Fix?.StartsWith("Wait-", StringComparison.Ordinal) == true);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Trouble_that_has_just_begun_has_no_cause(string name) =>
        Assert.Null(Troubles[name].Since(Given.Now.AddSeconds(-10)).CauseOf());

    [Theory]
    [InlineData(5, null)]
    [InlineData(50, "ProbeFails")]
    public void Probe_is_blamed_only_if_it_had_time_to_notice_a_recovery(int seconds, string? cause)
    {
        PetSetObservation set = Given
            .Healthy()
            .NotReadyFor(300, "consul-1")
            .Consul(consul =>
                consul with
                {
                    Health =
                    [
                        .. consul.Health!.Select(health =>
                            health with
                            {
                                StableSince = Given.Now.AddSeconds(-seconds),
                            }
                        ),
                    ],
                }
            );

        Assert.Equal(cause, set.CauseOf()?.Kind.ToString());
    }

    [Theory]
    [InlineData("\"10.0.0.1:8300\"", "ApiNotReachable", "but not from outside")]
    [InlineData("curl: (55) broken pipe", "ApiNotReachable", "verify_incoming")]
    [InlineData("curl: (7) Failed to connect", "NotKnown", "inside consul-0 gets: \"curl: (7)")]
    public void Answer_inside_the_Pod_explains_an_API_that_does_not_respond(string answer, string kind, string text)
    {
        var evidence = new Evidence
        {
            LocalApiResponses = new Dictionary<string, string> { ["consul-0"] = answer },
            Certificates = [new("consul-0", Given.Now.AddYears(1)) { AsksForClient = text == "verify_incoming" }],
        };

        Cause cause = Started(Given.Healthy().NoConsul(), Given.Now.AddHours(-1)).CauseOf(evidence)!;

        Assert.Equal(kind, $"{cause.Kind}");
        Assert.Contains(text, cause.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "kubectl delete pod consul-0")]
    [InlineData(3, "'Rolling out a change yourself'")]
    public void Update_is_not_suggested_for_servers_that_it_cannot_ask(int replicas, string step)
    {
        string[] names = [.. Enumerable.Range(0, replicas).Select(static ordinal => $"consul-{ordinal}")];
        PetSetObservation set = Given.Healthy(replicas).NoConsul().NotReadyFor(300, names);
        var evidence = new Evidence
        {
            Certificates = [new("consul-0", Given.Now.AddYears(1)) { AsksForClient = true }],
            Changes = [new("ConfigMap", "settings", Given.Now.AddSeconds(-302), "helm")],
            Start = new() { Probes = [new("readiness", "curl -k https://127.0.0.1:8501", false, default)] },
        };

        Cause cause = Started(set, Given.Now.AddSeconds(-300)).CauseOf(evidence)!;

        Assert.Contains("which the readiness probe lacks", cause.Detail, StringComparison.Ordinal);
        Assert.Contains(step, cause.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(600, null, true)]
    [InlineData(600, "The Secret with the token does not exist.", false)]
    [InlineData(10, null, false)]
    public void Denial_ends_a_wait_unless_a_token_can_still_arrive(int seconds, string? tokenProblem, bool ends) =>
        Assert.Equal(
            ends,
            WaitRules.FindPermanentAccessError(
                Started(Given.Healthy().Denied() with { TokenProblem = tokenProblem }, Given.Now.AddSeconds(-seconds))
            )
                is not null
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Claims_are_only_called_empty_if_they_copy_no_data(bool hasSource)
    {
        PetSetObservation set = Given.Healthy();
        set = set with
        {
            Pods = [.. set.Pods.Select(static pod => pod with { Running = false })],
            Claims = [new("data-consul-0", 0, "Pending", false) { HasSource = hasSource }],
        };

        Assert.Equal(!hasSource, BootstrapRules.HasNoVolume(set));
    }

    [Fact]
    public void Normal_Event_says_what_a_claim_waits_for()
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", static pod => pod with { Ready = false, Running = false, Node = null, Phase = "Pending" });
        set = set with { Claims = [new("data-consul-1", 1, "Pending", false)] };

        Cause cause = set.CauseOf(
            new()
            {
                Warnings =
                [
                    new("data-consul-1", "ExternalProvisioning", "Waiting for ebs.csi.aws.com", IsNormal: true),
                ],
            }
        )!;

        Assert.Equal(CauseKind.Unschedulable, cause.Kind);
        Assert.Contains("has no volume: \"Waiting for ebs.csi.aws.com", cause.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Wait_is_withheld_with_a_reason_if_nothing_advances()
    {
        CheckInput input = CheckInput.Healthy().WithObservation(static set => set.Outdated("consul-0"));

        CheckVerdict update = PetSetChecks
            .Evaluate(input.Observation, input.Evidence)
            .Single(static check => check.Name == "Update")
            .Verdict;

        Assert.Equal(
            (null, "Wait-ConsulPetSet consul -For Updated is not suggested, because nothing advances"),
            (update.Fix, update.WithheldFixReason)
        );
    }

    [Fact]
    public void Voter_without_a_server_is_the_cause_after_a_minute()
    {
        PetSetObservation set = Given
            .Healthy(4)
            .WithoutPod("consul-3")
            .Is("consul-3", ConsulMemberStatus.Failed)
            .Unhealthy("consul-3");

        Cause cause = set.Workload(static workload => workload with { Replicas = 3 }).CauseOf()!;

        Assert.Equal(
            (CauseKind.StalePeers, "Members", new Suggestion.RemoveStale()),
            (cause.Kind, cause.Check, cause.Fix)
        );
    }

    [Fact]
    public void Timeout_loses_its_own_commands_and_keeps_its_other_advice()
    {
        PetSetObservation set = Given.Healthy().Crashing("consul-0").Outdated("consul-0");
        Advice own = "Then continue. " + Advice.Run("To return", $"Undo-ConsulPetSet consul");

        ConsulPetsException error = CauseErrors.Explain(
            new(ErrorId.WaitTimedOut, "Late.", own, "consul"),
            set with
            {
                Cause = set.CauseOf(),
            },
            "Update-ConsulPetSet",
            []
        );

        Assert.EndsWith(
            "run: Update-ConsulPetSet consul -UnhealthyFirst. Then continue.",
            error.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    private static PetSetObservation Started(PetSetObservation set, DateTimeOffset time) =>
        set with
        {
            Pods = [.. set.Pods.Select(pod => pod with { Containers = [new("consul", true, time, 0, null, null)] })],
        };
}
