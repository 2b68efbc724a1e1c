using System.Text.Json.Nodes;
using ConsulPets.Engine.Security;
using ConsulPets.Security;

namespace ConsulPets.Engine.Tests.Security;

/// <summary>The fake cluster has no port for DNS, so each query fails at once.</summary>
public class DnsAccessTests : FakeClusterTest
{
    private string anonymousToken = string.Empty;
    private int writeCount;
    private int permittedWrites = int.MaxValue;

    private bool HasPolicy => JsonNode.Parse(anonymousToken)!["Policies"]!.AsArray().Count > 0;

    [Fact]
    public async Task Anonymous_token_is_only_for_a_Consul_without_a_token_for_DNS()
    {
        DnsAccess older = await OpenAsync(hasToken: false);
        DnsAccess newer = await OpenAsync(hasToken: true);

        Assert.Equal(DnsMethod.Anonymous, await older.ChooseMethodAsync(Token));
        await FailsAsync(ErrorId.ServerConfigNotManaged, () => newer.ChooseMethodAsync(Token));
    }

    [Fact]
    public async Task Failed_query_takes_the_policy_back()
    {
        ConsulPetsException error = await FailAsync(policies: "[]");

        Assert.NotEqual(ErrorId.WaitTimedOut, error.ErrorId);
        Assert.Equal((2, false), (writeCount, HasPolicy));
    }

    [Fact]
    public async Task Policy_of_an_earlier_run_stays_and_is_reported()
    {
        ConsulPetsException error = await FailAsync(policies: """[{ "ID": "p" }]""");

        Assert.True(HasPolicy);
        Assert.Contains("earlier run", error.Message, StringComparison.Ordinal);
        Assert.Contains("Remove-ConsulToken dns", error.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Policy_that_cannot_be_taken_back_is_reported()
    {
        permittedWrites = 1;

        ConsulPetsException error = await FailAsync(policies: "[]");

        Assert.True(HasPolicy);
        Assert.Contains("Remove-ConsulToken dns", error.RecommendedAction, StringComparison.Ordinal);
    }

    private async Task<DnsAccess> OpenAsync(bool hasToken) =>
        new(Lab.Cluster, await Lab.ObserveAsync(), new DnsSettings(8600, "consul.") { HasToken = hasToken });

    private async Task<ConsulPetsException> FailAsync(string policies)
    {
        const string Path = $".*/v1/acl/token/{AclToken.AnonymousAccessor}";
        DnsAccess dns = await OpenAsync(hasToken: false);
        anonymousToken = $$"""{ "AccessorID": "{{AclToken.AnonymousAccessor}}", "Policies": {{policies}} }""";
        Lab.Server.On("GET", ".*/v1/acl/policy/name/.*", 200, """{ "ID": "p", "Name": "consulpets-dns" }""");
        Lab.Server.On("GET", ".*/v1/acl/tokens", 200, HasPolicy ? $"[{anonymousToken}]" : "[]");
        Lab.Server.On("GET", Path, call => call.AnswerAsync(200, anonymousToken));
        Lab.Server.On("PUT", Path, call =>
        {
            if (++writeCount > permittedWrites)
            {
                return call.TextAsync(403, "Permission denied");
            }

            anonymousToken = call.Request.Body;
            return call.AnswerAsync(200, anonymousToken);
        });

        return await Assert.ThrowsAsync<ConsulPetsException>(() =>
            dns.EnableAsync(DnsMethod.Anonymous, "dns", "secret", Token)
        );
    }
}
