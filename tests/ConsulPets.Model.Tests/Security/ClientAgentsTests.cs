using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public class ClientAgentsTests
{
    private static readonly CARotation Trusting = new(
        "old",
        "new",
        NewCAIsIssuer: false,
        IsReissued: false,
        IsNextTrusted: true,
        IsPreviousTrusted: true
    );
    private static readonly CARotation Reissued = Trusting with { NewCAIsIssuer = true, IsReissued = true };
    private static readonly AgentTrust Outdated = new("agent-1", LacksNextCA: false, HasPreviousCertificate: true);
    private static readonly AgentTrust Distrusting = new("agent-1", LacksNextCA: true, HasPreviousCertificate: false);

    private static CAObservation Observe(CARotation? rotation, AgentTrust agent, bool isChart = false)
    {
        PetSetObservation set = Given
            .Healthy()
            .Plus(Given.Member("agent-1").Tagged("role", "node"))
            .Plus(Given.Member("agent-2", ConsulMemberStatus.Left).Tagged("role", "node"));
        var credentials = new CredentialReferences
        {
            CACertificate = isChart
                ? new("Secret", "consul-ca-cert", "tls.crt")
                : new("ConfigMap", "consul-ca", "ca.crt"),
            CAKey = isChart ? new("Secret", "consul-ca-key", "tls.key") : new("Secret", "consul-ca", "ca.key"),
        };
        ServerTrust[] servers =
        [
            .. set.Pods.Select(static pod => new ServerTrust(
                pod.Name,
                ["old", "new"],
                IsLoaded: true,
                HasNextCertificate: true
            )),
        ];
        return new(set with { Workload = set.Workload with { Credentials = credentials } }, rotation, servers, [])
        {
            Agents = [agent],
        };
    }

    private static Decision<CARotationStep> Decide(CAObservation observation) =>
        CAPlanner.Decide(observation, isStarted: true, trustOnly: false);

    [Fact]
    public void Agent_with_a_certificate_from_the_previous_CA_stops_the_rotation_while_both_CAs_are_trusted()
    {
        PlanRefusal early = Decide(Observe(Trusting, Outdated)).Refusal!;
        Assert.Equal(ErrorId.AgentsNotPrepared, early.ErrorId);
        Assert.Contains("previous CA: agent-1.", early.Message, StringComparison.Ordinal);
        Assert.Contains("'next.key' of the Secret 'consul-ca'", early.RecommendedAction, StringComparison.Ordinal);
        Assert.Contains(
            "'ca.key' of the Secret 'consul-ca'",
            Decide(Observe(Reissued, Outdated)).Refusal?.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Agent_that_lacks_the_new_CA_stops_the_rotation_before_the_servers_use_it()
    {
        Assert.Contains(
            "ConfigMap 'consul-ca'",
            Decide(Observe(Trusting, Distrusting)).Refusal?.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Equal(CARotationStep.Drop, Decide(Observe(Reissued, Distrusting)).Step);
    }

    [Fact]
    public void Agents_of_the_chart_stop_the_rotation_only_when_a_restart_gives_them_a_new_certificate()
    {
        Assert.Equal(CARotationStep.Promote, Decide(Observe(Trusting, Outdated, isChart: true)).Step);
        Assert.Equal(
            CARotationStep.Reissue,
            Decide(Observe(Trusting with { NewCAIsIssuer = true }, Outdated, isChart: true)).Step
        );
        Assert.StartsWith(
            "Restart the agents",
            Decide(Observe(Reissued, Outdated, isChart: true)).Refusal?.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Agents_do_not_stop_a_run_that_cannot_harm_them()
    {
        Assert.True(CAPlanner.Decide(Observe(Trusting, Outdated), isStarted: true, trustOnly: true).IsDone);
        Assert.Equal(
            CARotationStep.Promote,
            Decide(Observe(Trusting, Outdated with { HasPreviousCertificate = false })).Step
        );
        Assert.Equal(CARotationStep.Promote, Decide(Observe(Trusting, Outdated) with { IsExpired = true }).Step);
        Assert.Null(Decide(Observe(Reissued with { IsPreviousTrusted = false }, Outdated)).Refusal);
    }

    [Fact]
    public void First_step_names_the_agents_and_the_source_of_their_new_certificates()
    {
        CAObservation observation = Observe(null, Outdated);
        Assert.Matches(
            "certificates: agent-1\\. .* of their own.*'next.crt'",
            Assert.Single(ClientAgents.GetNotes(observation, trustOnly: true))
        );
        Assert.Contains(
            "your new CA",
            ClientAgents.GetNotes(observation with { IsUserSupplied = true }, trustOnly: true).Single(),
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            ": agent-1.",
            ClientAgents.GetNotes(observation, trustOnly: false).Single(),
            StringComparison.Ordinal
        );
        Assert.Empty(ClientAgents.GetNotes(observation with { Set = Given.Healthy() }, trustOnly: true));
    }
}
