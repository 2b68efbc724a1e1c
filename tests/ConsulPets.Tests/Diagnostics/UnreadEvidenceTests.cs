using System.Text.RegularExpressions;
using ConsulPets.Fakes;
using ConsulPets.Tests.Hazards;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>A check that finds a fault must not call the set well when a read fails.</summary>
public sealed partial class UnreadEvidenceTests : IAsyncLifetime
{
    private static readonly Dictionary<string, Situation> Situations = new()
    {
        ["settings"] = new(
            static set => set.Misconfigure(),
            "Serving Budget Nodes Spread Volumes MinQuorum Versions Wan GossipKey CA Protection Update BootstrapExpect"
        ),
        ["load"] = new(static set => set.Overload(), "Disk Memory CatchUp Writes MeshCA Peerings Certificates"),
        ["logs"] = new(static set => set.LogErrors(), "Elections AgentTokens Members"),
        ["tools"] = new(static set => set.ChangeWithOtherTools(), "Backups Source Certificates"),
        ["server"] = new(static set => set.LoseServer(), "Quorum Voters Pods Image RaftPeers NodeIds NodeNames Size"),
        ["agent"] = new(static set => set.LoseAgent(), "Components"),
        ["leader"] = new(static set => set.LoseLeader(), "Leader Members"),
        ["repair"] = new(static set => set.InterruptRepair(), "Consul Operation"),
        ["deep"] = new(static set => set.HideFaultsFromQuickChecks(), "ColdStart Data Applications Mesh", "-Deep"),
    };

    private HazardSet hazards = null!;
    private FaultySet set = null!;

    public static TheoryData<string> SituationNames => [.. Situations.Keys];

    public async Task InitializeAsync()
    {
        hazards = await HazardSet.StartAsync();
        set = new FaultySet(hazards);
    }

    public async Task DisposeAsync() => await hazards.DisposeAsync();

    [Fact]
    public void Each_check_has_a_situation()
    {
        IEnumerable<string> coveredChecks = Situations.Values.SelectMany(static situation =>
            situation.Checks.Split(' ')
        );
        Assert.Equal(RunChecks("-Deep").Select(static check => check.Name).Order(), coveredChecks.Distinct().Order());
    }

    [Theory]
    [Trait(Tier.Trait, Tier.All)]
    [MemberData(nameof(SituationNames))]
    public void Failed_read_does_not_hide_a_fault(string name)
    {
        Situation situation = Situations[name];
        situation.Arrange(set);
        int earlierRequests = set.Server.Requests.Count;
        Check[] faults = Run();
        Assert.NotEmpty(faults);
        List<string> problems =
        [
            .. faults
                .Where(static check => check.Result is not ("Failed" or "Warning"))
                .Select(static check => $"no fault: {check}"),
        ];
        string[] reads = [.. set.Server.Requests.Skip(earlierRequests).Select(Identify).Distinct()];

        foreach (string read in reads)
        {
            FindFalseClaims($"forbidden {read}", call => Identify(call.Request) == read ? DenyAsync(call) : null);

            // The servers without a fault still answer.
            FindFalseClaims($"timeout {read}", call =>
                Identify(call.Request) == read && !OtherServer().IsMatch(call.Request.Path)
                    ? call.StatusAsync(504, "Timeout", "request did not complete")
                    : null
            );
        }

        set.Answer(".*/agent/metrics", FaultySet.CreateMetrics(heap: 2e9, writes: 5000, commitTime: 900));
        FindFalseClaims("no memory", null);
        Assert.True(problems.Count == 0, string.Join('\n', problems));

        Check[] Run() =>
            [.. RunChecks(situation.Parameters).IntersectBy(situation.Checks.Split(' '), static check => check.Name)];

        void FindFalseClaims(string failure, Func<FakeCall, Task?>? interceptor)
        {
            set.Server.Interceptor = interceptor;
            problems.AddRange(Run().Where(ClaimsToBeWell).Select(check => $"{failure}: {check}"));
        }
    }

    [Fact]
    public void Mesh_is_unknown_if_the_servers_lack_the_memory_for_its_reads()
    {
        set.HideFaultsFromQuickChecks();
        set.Answer(".*/agent/metrics", FaultySet.CreateMetrics(heap: 2e9));
        Assert.Matches("Unknown: .*memory", Describe("Mesh", "-Deep"));
    }

    [Theory]
    [InlineData("ERROR", "Skipped: .*log_level")]
    [InlineData("err", "Skipped: .*log_level")]
    [InlineData("warn", "Passed: .*Not checked: .*log_level")]
    [InlineData("info", @"Passed: .*transfers\.$")]
    public void Silent_log_shows_calm_only_if_its_level_includes_elections(string level, string expected)
    {
        set.Set.Consul.Settings["LogLevel"] = level;
        Assert.Matches(expected, Describe("Elections"));
    }

    [Theory]
    [InlineData(50, "Warning: .*committed none")]
    [InlineData(0, "Passed: ")]
    public void Writes_without_a_commit_are_not_idleness(int writes, string expected)
    {
        set.Answer(".*/agent/metrics", FaultySet.CreateMetrics(writes: writes, commitTime: null));
        Assert.Matches(expected, Describe("Writes"));
    }

    [Fact]
    public void Deep_has_results_although_a_webhook_blocks_its_Pods()
    {
        set.Server.On("POST", ".*/pods", static call =>
            call.StatusAsync(500, "InternalError", "failed calling webhook")
        );

        Assert.Matches("Unknown: .*failed calling webhook", Describe("ColdStart", "-Deep"));
    }

    [Fact]
    public void Mesh_is_unknown_after_a_server_error()
    {
        set.Server.On("GET", "/api/v1/pods", 500, "broken");
        Assert.Matches("Unknown: Cannot read Pods", Describe("Mesh", "-Deep"));
    }

    [Fact]
    public void Slow_writes_do_not_pass_without_the_second_measurement()
    {
        set.Server.On("GET", ".*/agent/metrics", 500, "broken");
        set.Server.FailNext(3, "GET", ".*/agent/metrics", 200, FaultySet.CreateMetrics(commitTime: 900));
        Assert.Matches("Skipped: .*900 ms.*Cannot read", Describe("Writes"));
    }

    private static bool ClaimsToBeWell(Check check) =>
        check.Result switch
        {
            "Passed" => !check.Detail.Contains("Not checked: ", StringComparison.Ordinal),
            "Skipped" => !MissingEvidence().IsMatch(check.Detail),
            _ => false,
        };

    private static string Identify(FakeRequest request) =>
        $"{request.Method} {VariablePart().Replace(request.PathAndQuery, "*")}";

    private static Task DenyAsync(FakeCall call) =>
        call.Request.Path.Contains("/proxy/", StringComparison.Ordinal)
            ? call.TextAsync(403, "Permission denied")
            : call.StatusAsync(403, "Forbidden", "it is forbidden: User \"reader\" cannot get resource");

    [GeneratedRegex(@"consul-(\d|(cold|app)-\w+)|command=.*|(?<=/v1/config/).*")]
    private static partial Regex VariablePart();

    [GeneratedRegex("consul-[12]")]
    private static partial Regex OtherServer();

    [GeneratedRegex("Cannot read|Not checked: |is unknown|ACLs hide|can be asked|might still")]
    private static partial Regex MissingEvidence();

    private string Describe(string name, string parameters = "") =>
        RunChecks(parameters).Single(check => check.Name == name).ToString();

    // An error of the whole command claims nothing, unless it is a defect.
    private Check[] RunChecks(string parameters)
    {
        ShellResult result = hazards.Shell.Run($"Test-ConsulPetSet consul @kube {parameters}");
        Assert.All(result.Errors, static error => Assert.Equal("ConsulPetsException", error.Exception.GetType().Name));
        Assert.All(result.Output, static item => Assert.DoesNotMatch("an error in ConsulPets", $"{item}"));
        return [.. result.Output.Select(static item => Check.Parse($"{item}"))];
    }

    private sealed record Check(string Name, string Result, string Detail)
    {
        public static Check Parse(string line)
        {
            string[] parts = line.Split(": ", 3);
            return new Check(parts[0], parts[1], parts[2]);
        }

        public override string ToString() => $"{Name}: {Result}: {Detail}";
    }

    /// <param name="Checks">The checks that find a fault, separated by spaces.</param>
    private sealed record Situation(Action<FaultySet> Arrange, string Checks, string Parameters = "");
}
