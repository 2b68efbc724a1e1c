using System.Text.Json.Nodes;
using ConsulPets.Engine.Sessions;

namespace ConsulPets.Engine.Tests.Security;

/// <summary>The token in the set's Secret.</summary>
public class PetSetTokenTests : FakeClusterTest
{
    private const string Kept = "8f3a4c5e-0000-4000-8000-000000000001";

    private void ReferToToken(string? token = Kept)
    {
        Lab.Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { [SecretNames.TokenAnnotation] = "consul-token" }
        );
        if (token is not null)
        {
            Lab.Set.PutSecret("consul-token", "token", token);
        }
    }

    private async Task<PetSetObservation> ObserveAsync(string? specified = null, string? fallback = null)
    {
        var cluster = new ClusterConnection(Lab.Api)
        {
            OnVerbose = Lab.Details.Add,
            Route = new SessionRoute(Lab.Api, Guid.NewGuid(), null, specified, fallback),
        };
        return await cluster.Observer.ObserveAsync(await Lab.WorkloadAsync(), default, Token);
    }

    [Theory]
    [InlineData(null, null, Kept)]
    [InlineData("specified", null, "specified")]
    [InlineData(null, "environment", "environment")]
    [InlineData("specified", "environment", "specified")]
    public async Task Specified_token_takes_precedence_over_the_sets_own(
        string? specified,
        string? fallback,
        string sent
    )
    {
        ReferToToken();
        Assert.NotNull((await ObserveAsync(specified, fallback)).Consul);
        Assert.Equal(sent, Lab.Set.Consul.LastToken);
        Assert.Equal(
            sent == Kept,
            Lab.Server.Requests.Any(static request =>
                request.Path.EndsWith("/secrets/consul-token", StringComparison.Ordinal)
            )
        );
        Assert.DoesNotContain(Lab.Server.Requests, static request =>
            request.PathAndQuery.Contains(Kept, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Token_of_the_set_that_Consul_does_not_know_is_reported()
    {
        ReferToToken();
        Lab.Server.FailNext(int.MaxValue, "GET", ".*/v1/operator/raft/configuration", 403, "ACL not found");
        var cluster = new ClusterConnection(Lab.Api)
        {
            Route = new SessionRoute(Lab.Api, Guid.NewGuid(), null, null, null),
        };
        PetSetObservation set = await ObserveAsync();
        await FailsAsync(ErrorId.TokenNotYetValid, () =>
            cluster.Agent(set).ReadRaftConfigurationAsync(stale: false, Token)
        );
    }

    [Fact]
    public async Task Missing_and_unreadable_Secrets_are_reported()
    {
        ReferToToken(token: null);
        await FailsAsync(ErrorId.TokenSecretNotFound, () => ObserveAsync());
        Lab.Server.On("GET", "/api/v1/namespaces/default/secrets/consul-token", call =>
            call.StatusAsync(
                403,
                "Forbidden",
                "secrets \"consul-token\" is forbidden: User \"reader\" cannot get resource \"secrets\""
            )
        );
        ConsulPetsException forbidden = await FailsAsync(ErrorId.KubernetesForbidden, () => ObserveAsync());
        Assert.Contains("consul-token", forbidden.Message, StringComparison.Ordinal);
        Assert.Contains("-Token", forbidden.RecommendedAction, StringComparison.Ordinal);
        Assert.NotNull((await ObserveAsync(specified: "specified")).Consul);
    }

    /// <summary>A job of HashiCorp's Helm chart creates the token after the first start.</summary>
    [Fact]
    public async Task Token_of_a_Helm_release_can_appear_later()
    {
        var references = new CredentialReferences
        {
            Token = new("Secret", "boot", "uuid"),
            CACertificate = new("Secret", "ca", "tls.crt"),
        };
        var credentials = new PetSetCredentials(Lab.Api, await Lab.WorkloadAsync() with { Credentials = references });
        Assert.Null(await credentials.GetTokenAsync(Token));
        Lab.Set.PutSecret("boot", "uuid", Kept);
        credentials.AllowTokenReread();
        Assert.StartsWith(
            "The Secret 'boot' with the ACL token does not exist",
            credentials.SecretProblem,
            StringComparison.Ordinal
        );
        Assert.Equal(Kept, await credentials.GetTokenAsync(Token));
        Assert.Null(credentials.SecretProblem);
        credentials.RejectToken();
        Assert.StartsWith(
            "Consul does not know the token in the Secret 'boot'",
            credentials.SecretProblem,
            StringComparison.Ordinal
        );

        Lab.Set.PutSecret("ca", "tls.crt", "PEM");
        Assert.Equal("PEM", await credentials.GetCACertificateAsync(Token));
    }

    /// <summary>Otherwise, waiting for a new set would fail.</summary>
    [Fact]
    public async Task Token_that_Consul_does_not_know_yet_is_a_temporary_error()
    {
        ReferToToken();
        Lab.Server.On("GET", ".*/proxy/v1/agent/members", 403, "ACL not found");
        PetSetObservation observation = await ObserveAsync();
        Assert.Null(observation.Consul);
        Assert.Contains("does not know the set's token", observation.ConsulProblem, StringComparison.Ordinal);
        await FailsAsync(ErrorId.ConsulPermissionDenied, () => ObserveAsync(specified: "wrong"));
    }

    /// <summary>
    /// Somebody has replaced the Secret, or deleted the token in Consul. Then waiting for a leader does not help.
    /// </summary>
    [Fact]
    public async Task Token_that_Consul_has_forgotten_is_named_although_the_recovery_token_works()
    {
        ReferToToken();
        Lab.Set.PutSecret(
            "consul-server-secrets",
            "secrets.json",
            """{"acl":{"tokens":{"agent_master":"recovery"}}}"""
        );
        Lab.Server.On("GET", ".*/proxy/v1/(agent|operator)/.*", call =>
            call.Request.Headers.GetValueOrDefault("x-consul-token") == "recovery"
                ? Lab.Set.Consul.AnswerAsync("consul-0", call.Request.Path.Split("/proxy/v1/")[1], call)
                : call.TextAsync(403, "ACL not found")
        );
        Assert.False((await ObserveAsync()).Consul!.IsDenied, "new servers learn the token soon");
        foreach (JsonObject pod in Lab.Set.Cluster.All("pods"))
        {
            pod["metadata"]!["creationTimestamp"] = "2026-11-22T20:00:00Z";
            Lab.Set.Cluster.Put("pods", pod);
        }

        PetSetObservation observation = await ObserveAsync();
        Assert.Contains(
            "does not know the token in the Secret 'consul-token'",
            observation.TokenProblem,
            StringComparison.Ordinal
        );
        Assert.True(observation.Consul is { HasLeader: true, IsDenied: true });
    }

    /// <summary>After a restart without a leader, an agent knows only this token.</summary>
    [Fact]
    public async Task Recovery_token_reads_the_agents_state_if_the_sets_token_is_unknown()
    {
        ReferToToken();
        Lab.Set.PutSecret(
            "consul-server-secrets",
            "secrets.json",
            """{"acl":{"tokens":{"agent_master":"recovery"}}}"""
        );
        Lab.Set.Consul.Leader = null;
        Lab.Server.On("GET", ".*/proxy/v1/(agent|operator)/.*", call =>
            call.Request.Headers.GetValueOrDefault("x-consul-token") == "recovery"
                ? Lab.Set.Consul.AnswerAsync("consul-0", call.Request.Path.Split("/proxy/v1/")[1], call)
                : call.TextAsync(403, "ACL not found")
        );
        PetSetObservation observation = await ObserveAsync();
        Assert.Equal(3, observation.Consul?.Members.Count);
        Assert.Null(observation.Consul!.Peers);
        Assert.All(observation.Servers, static server => Assert.Equal(3, server.AliveMemberIds?.Count));
    }

    [Fact]
    public async Task Token_that_has_worked_is_not_blamed_if_a_server_does_not_know_it_yet()
    {
        ReferToToken();
        ClusterConnection cluster = Lab.Cluster with
        {
            Route = new SessionRoute(Lab.Cluster.Api, Guid.NewGuid(), null, null, null),
        };
        ObservedWorkload workload = await Lab.WorkloadAsync();
        Assert.NotNull((await cluster.Observer.ObserveAsync(workload, default, CancellationToken.None)).Consul!.Leader);
        Lab.Server.On("GET", ".*/proxy/v1/operator/.*", static call => call.TextAsync(403, "ACL not found"));
        Assert.Null((await cluster.Observer.ObserveAsync(workload, default, CancellationToken.None)).TokenProblem);
    }

    /// <summary>
    /// Until a server has a leader, it has not applied its log. It then knows no token, and lists no members without
    /// one.
    /// </summary>
    [Theory]
    [InlineData("", false)]
    [InlineData("10.0.0.1:8300", true)]
    public async Task Token_of_a_Helm_release_is_given_up_only_if_the_leader_rejects_it(string leader, bool isGivenUp)
    {
        ReferToToken();
        ClusterConnection cluster = Lab.Cluster with
        {
            Route = new SessionRoute(Lab.Cluster.Api, Guid.NewGuid(), null, null, null),
        };
        ObservedWorkload workload = await Lab.WorkloadAsync();
        workload = workload with { Credentials = workload.Credentials with { IsTokenGuessed = true } };
        Lab.Server.On("GET", ".*/proxy/v1/status/leader", 200, $"\"{leader}\"");
        Lab.Server.On("GET", ".*/proxy/v1/(agent/members|acl/token/self)", static call =>
            call.Request.Headers.GetValueOrDefault("x-consul-token") is { Length: > 0 }
                ? call.TextAsync(403, "ACL not found")
                : call.TextAsync(200, "[]")
        );

        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, CancellationToken.None);

        Assert.Equal(isGivenUp, ConsulPreconditions.Check(set)?.ErrorId == ErrorId.ConsulResultsFiltered);
    }

    /// <summary>
    /// A server that has just started does not know the token, but lists no members without one instead of denying the
    /// request.
    /// </summary>
    [Fact]
    public async Task Token_of_a_Helm_release_stays_in_use_once_it_has_worked()
    {
        ReferToToken();
        ClusterConnection cluster = Lab.Cluster with
        {
            Route = new SessionRoute(Lab.Cluster.Api, Guid.NewGuid(), null, null, null),
        };
        ObservedWorkload workload = await Lab.WorkloadAsync();
        workload = workload with { Credentials = workload.Credentials with { IsTokenGuessed = true } };
        await cluster.Observer.ObserveAsync(workload, default, CancellationToken.None);
        Lab.Server.On("GET", ".*consul-0.*/proxy/v1/agent/members", static call =>
            call.Request.Headers.GetValueOrDefault("x-consul-token") is { Length: > 0 }
                ? call.TextAsync(403, "ACL not found")
                : call.TextAsync(200, "[]")
        );
        Assert.True(
            await cluster.Observer.ObserveAsync(workload, default, CancellationToken.None)
                is { TokenProblem: null, Consul.Members.Count: 3 }
        );
    }
}
