using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class WriteAccessRulesTests
{
    [Theory]
    [InlineData(WriteResult.Works, true, CheckResult.Passed)]
    [InlineData(WriteResult.Works, false, CheckResult.Skipped)]
    [InlineData(WriteResult.Unknown, false, CheckResult.Skipped)]
    [InlineData(WriteResult.Refused, false, CheckResult.Failed)]
    [InlineData(WriteResult.NoResponse, false, CheckResult.Failed)]
    internal void Deep_check_passes_only_with_a_committed_write(
        WriteResult result,
        bool isCommitted,
        CheckResult expected
    )
    {
        var write = new ProbedWrite("/v1/kv", result) { IsCommitted = isCommitted };
        var probes = new Dictionary<string, WriteProbeResult> { ["consul-0"] = new([write]) };

        CheckVerdict verdict = new WriteAccessRules(Given.Healthy(), probes).Apply(CheckVerdict.Passed("Fast."));

        Assert.Equal(expected, verdict.Result);
    }

    [Fact]
    public void Blocked_endpoint_is_named_although_keys_can_be_written()
    {
        ProbedWrite[] writes =
        [
            new("/v1/kv", WriteResult.Works) { IsCommitted = true },
            new("/v1/session/create", WriteResult.Refused, "a setting blocks them"),
        ];
        var probes = new Dictionary<string, WriteProbeResult> { ["consul-0"] = new(writes) };

        CheckVerdict verdict = new WriteAccessRules(Given.Healthy(), probes).Apply(CheckVerdict.Passed("Fast."));

        Assert.Matches("^Warning Writes to /v1/session/create fail on consul-0", $"{verdict.Result} {verdict.Detail}");
    }

    [Fact]
    public void Allow_list_is_only_a_note_if_applications_have_client_agents()
    {
        PetSetObservation set = Given
            .Healthy()
            .Reporting(static _ => new() { ["AllowWriteHTTPFrom"] = """["127.0.0.0/8"]""" })
            .Plus(Given.Member("worker", ConsulMemberStatus.Alive).Tagged("role", "node"));

        var rules = new WriteAccessRules(set, new Dictionary<string, WriteProbeResult>());

        CheckVerdict verdict = rules.Apply(CheckVerdict.Passed("Fast."));

        Assert.Equal(CheckResult.Passed, verdict.Result);
        Assert.Contains("127.0.0.0/8", verdict.Detail, StringComparison.Ordinal);
    }
}
