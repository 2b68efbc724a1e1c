using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Quorum;
using ConsulPets.Reports;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ColdStartTests
{
    private static readonly ObservedProbe Leader = new(
        "readiness",
        "curl localhost:8500/v1/status/leader | grep 8300",
        false,
        TimeSpan.FromSeconds(6)
    );
    private static readonly ObservedService Service = new(
        "consul",
        IsHeadless: true,
        SelectsServers: true,
        PublishesUnready: true
    );

    private static readonly ObservedStart Sound = new()
    {
        Probes = [Leader],
        JoinAddresses = ["consul.default.svc:8301"],
        Services = [Service],
        Trial = new() { Consul = new("1.22.7"), UnresolvedNames = [] },
    };

    private static readonly Dictionary<string, ObservedStart> Faults = new()
    {
        ["liveness probe needs a leader"] = Sound with { Probes = [Leader with { Kind = "liveness" }] },
        ["publishNotReadyAddresses"] = Sound with { Services = [Service with { PublishesUnready = false }] },
        ["the Service 'peers', which lists only"] = Sound with
        {
            JoinAddresses = ["peers"],
            Services = [Service with { Name = "peers", PublishesUnready = false }],
        },
        ["selector does not match"] = Sound with { Services = [Service with { SelectsServers = false }] },
        ["which does not exist"] = Sound with { Services = [] },
        ["'consul.default.svc' in 'retry_join' does not resolve"] = Sound with
        {
            Trial = Sound.Trial! with { UnresolvedNames = ["consul.default.svc"] },
        },
        ["address of a Pod"] = Sound with { JoinAddresses = [Given.Pod("consul-0").PodIP!] },
        ["'key' of the Secret 'gossip' is not a gossip key"] = Sound with
        {
            BrokenEntries = [new("Secret", "gossip", "key", EntryFlaw.NotGossipKey)],
        },
        ["refuses the present settings"] = Sound with
        {
            Trial = Sound.Trial! with { Consul = new("1.22.7") { ValidationError = "failed to parse a.json" } },
        },
        ["cannot use the image"] = Sound with
        {
            Trial = Sound.Trial! with { Consul = new(null, "no node can get it") },
        },
        ["cannot get the image busybox"] = Sound with { Trial = Sound.Trial! with { MissingImages = ["busybox"] } },
        ["not on a persistent volume"] = Sound with { TemporaryData = "/consul/data" },
    };

    public static TheoryData<string> Details => [.. Faults.Keys];

    [Fact]
    public void Check_runs_only_on_request()
    {
        Assert.DoesNotContain(CheckInput.Healthy().Run(), static check => check.Name == "ColdStart");
        Assert.Equal(CheckResult.Passed, Check(Sound).Result);
    }

    [Theory]
    [MemberData(nameof(Details))]
    public void Latent_fault_warns_and_fails_a_gate(string detail)
    {
        ConsulPetSetCheck check = Check(Faults[detail]);

        Assert.Equal(CheckResult.Warning, check.Result);
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
        Assert.False(PetSetChecks.IsSuccess([check]));
    }

    [Theory]
    [InlineData("curl localhost:8500/v1/status/leader | grep 8300", CheckResult.Warning)]
    [InlineData("consul members", CheckResult.Passed)]
    public void Start_in_order_warns_only_with_a_probe_that_needs_a_leader(string probe, CheckResult result)
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set => set.Workload(static workload => workload with { StartsInOrder = true }));

        Assert.Equal(result, Check(Sound with { Probes = [Leader with { Text = probe }] }, input).Result);
    }

    [Theory]
    [InlineData("sh -c [ ! -e /consul/data/strict ] || consul operator raft list-peers", false, true)]
    [InlineData("/bin/consul kv get a", false, true)]
    [InlineData("sh -c test -n \"$(curl -s localhost:8500/v1/status/leader | tr -d '\"')\"", false, true)]
    [InlineData("/v1/operator/autopilot/health", true, true)]
    [InlineData("/v1/status/leader", true, false)]
    [InlineData("curl -f localhost:8500/v1/status/leader", false, false)]
    [InlineData("/v1/catalog/nodes?stale", true, false)]
    [InlineData("consul operator raft list-peers -stale", false, false)]
    [InlineData("sh -c consul members | grep alive", false, false)]
    public void Probe_needs_a_leader_unless_the_agent_answers_by_itself(
        string text,
        bool isRequest,
        bool needsLeader
    ) => Assert.Equal(needsLeader, StartRules.NeedsLeader(Leader with { Text = text, IsRequest = isRequest }));

    [Fact]
    public void Patient_startup_probe_guards_the_liveness_probe() =>
        Assert.Null(
            StartRules.CheckProbes(
                new()
                {
                    Probes =
                    [
                        Leader with
                        {
                            Kind = "liveness",
                        },
                        Leader with
                        {
                            Kind = "startup",
                            FailureWindow = TimeSpan.FromMinutes(10),
                        },
                    ],
                }
            )
        );

    [Theory]
    [InlineData(new[] { "old.invalid" }, true)]
    [InlineData(new[] { "old.invalid", "consul.default.svc" }, false)]
    public void Another_name_is_proposed_only_if_it_resolves(string[] unresolvedNames, bool isProposed)
    {
        ObservedStart start = Sound with
        {
            JoinAddresses = ["old.invalid"],
            Trial = Sound.Trial! with { UnresolvedNames = unresolvedNames },
        };

        Assert.Equal(isProposed, Check(start).Detail.Contains("Set 'retry_join'", StringComparison.Ordinal));
    }

    [Fact]
    public void One_address_that_works_is_enough() =>
        Assert.Equal(
            CheckResult.Passed,
            Check(
                Sound with
                {
                    JoinAddresses = ["old.invalid", "consul"],
                    Trial = Sound.Trial! with { UnresolvedNames = ["old.invalid"] },
                }
            ).Result
        );

    [Fact]
    public void Check_is_unknown_if_no_Pod_could_try_the_start() =>
        Assert.Equal(CheckResult.Unknown, Check(Sound with { Trial = new() }).Result);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Check_that_cannot_run_says_why_and_fails_the_gate(bool deep)
    {
        ObservedStart denied = Sound with
        {
            Trial = new() { Consul = new(null, "forbidden", IsConclusive: false) { IsForbidden = true } },
        };
        ConsulPetSetCheck check = Check(
            denied,
            CheckInput.Healthy().WithEvidence(around => deep ? around.WithDeep() : around)
        );
        var report = new Report([new("default/consul", [check], null)], default, default, WarningAsError: false);

        Assert.Equal((CheckResult.Unknown, true), (check.Result, report.FindError() is not null));
        Assert.Matches(
            "^::error .*did not run.*cannot create the Pod",
            JobLog.RenderLines(report, CISystem.GitHub).First()
        );
        Assert.Contains("did not run", JobLog.RenderLines(report, CISystem.None).First(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void DaemonSet_of_the_module_gets_a_warning_about_its_data(bool deep)
    {
        CheckInput input = CheckInput
            .HealthyDaemonSet()
            .WithObservation(static set => set.Workload(static workload => workload with { IsCreatedByModule = true }))
            .WithEvidence(around => deep ? around.WithDeep() : around);

        ConsulPetSetCheck check = Check(Sound with { TemporaryData = "/consul/data", JoinAddresses = [] }, input);

        Assert.Matches("Warning: .*not on a persistent volume", $"{check}");
    }

    [Fact]
    public void Complaint_that_a_script_might_cure_is_shown_and_does_not_pass()
    {
        ConsulPetSetCheck check = Check(
            Sound with
            {
                Trial = Sound.Trial! with { Consul = new("1.22.7") { ValidationError = "datacenter cannot be empty" } },
            }
        );

        Assert.Equal(CheckResult.Unknown, check.Result);
        Assert.Contains("datacenter cannot be empty", check.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Start_of_all_Pods_is_not_promised_without_the_nodes()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(static around => around.WithResult(SetEvidence.Nodes, new(CheckInput.Forbidden)));

        Assert.Matches("^A trial Pod started.*Not checked: whether the nodes", Check(Sound, input).Detail);
    }

    [Theory]
    [InlineData("consul.default.svc.other.invalid", true)]
    [InlineData("consul-1.consul", true)]
    [InlineData("old-servers.default.svc", false)]
    [InlineData("consul.old.svc", false)]
    public void New_servers_are_connected_only_if_they_were_meant_to_join_each_other(string address, bool connects)
    {
        ObservedServer Alone(string name) =>
            GivenServers.Empty(name) with
            {
                Member = Given.Member(name).Tagged("expect", "3"),
                AliveMemberIds = [Given.Id(name)],
                JoinAddresses = [address],
            };
        PetSetObservation set = GivenServers
            .Leaderless(3, Alone("consul-0"), Alone("consul-1"), Alone("consul-2"))
            .Consul(static consul => consul with { Peers = [] });

        Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(new() { Set = set });

        Assert.Equal(connects, decision.Step == QuorumRepairStep.JoinServers);
        Assert.Equal(connects ? ["consul-1", "consul-2"] : null, decision.OtherServers);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_server_that_responds_is_known_to_lack_a_join_address(bool responds)
    {
        PetSetObservation set = Given.Healthy().Reporting(static _ => new() { ["Datacenter"] = "dc1" });
        ObservedServer[] others =
        [
            .. set.Servers.Take(2).Select(static server => server with { JoinAddresses = Sound.JoinAddresses! }),
        ];
        set = set.NotReadyFor(90, "consul-2").Is("consul-2", ConsulMemberStatus.Failed).Unhealthy("consul-2") with
        {
            Servers = responds ? [.. others, set.Servers[2]] : others,
        };

        Assert.Equal(responds ? CauseKind.JoinFails : CauseKind.NotKnown, set.CauseOf(new() { Start = Sound })?.Kind);
    }

    [Fact]
    public void Rollout_is_suggested_if_only_the_old_image_refuses_the_settings()
    {
        var refusal = new ImageCheck("1.21.4") { ValidationError = "failed to parse a.json" };

        ConsulPetSetCheck check = Check(WithEarlierStart(refusal));

        Assert.Equal((CheckResult.Warning, "Update-ConsulPetSet consul"), (check.Result, check.Fix));
        Assert.Equal(["consul-0"], check.Target);
    }

    [Fact]
    public void Old_image_that_was_not_tried_does_not_pass()
    {
        ConsulPetSetCheck check = Check(WithEarlierStart(new(null, "no node has room", IsConclusive: false)));

        Assert.Equal(CheckResult.Unknown, check.Result);
        Assert.Matches("consul:1.21.4 of consul-0.*no node has room", check.Detail);
    }

    private static ObservedStart WithEarlierStart(ImageCheck check)
    {
        var start = new EarlierStart("old", "consul:1.21.4", ["consul-0"]) { Consul = check };
        return Sound with { Trial = Sound.Trial! with { EarlierStarts = [start] } };
    }

    private static ConsulPetSetCheck Check(ObservedStart start, CheckInput? input = null) =>
        (input ?? CheckInput.Healthy()).WithEvidence(around => around.With(SetEvidence.ColdStart, start))["ColdStart"];
}
