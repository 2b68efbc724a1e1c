using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Security;
using ConsulPets.Security;

namespace ConsulPets.Engine.Tests.Security;

public class AgentTrustReaderTests : FakeClusterTest
{
    [Theory]
    [InlineData("previous", true, true, false)]
    [InlineData("previous next", true, false, false)]
    [InlineData("previous next old", true, false, true)]
    [InlineData("previous next old", false, false, false)]
    [InlineData("previous next old new", true, false, false)]
    [InlineData("broken", true, false, false)]
    [InlineData("", true, false, false)]
    public async Task Agent_is_judged_by_the_certificates_that_its_Pod_mounts(
        string mounted,
        bool isVerified,
        bool lacksNextCA,
        bool hasPreviousCertificate
    )
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using CertificateAuthority previous = CertificateAuthority.Create("consul", now);
        using CertificateAuthority next = CertificateAuthority.Create("consul", now);
        var files = new Dictionary<string, string>
        {
            ["previous"] = previous.Certificate,
            ["next"] = next.Certificate,
            ["old"] = previous.Issue("agent", "default", "dc1", now).Certificate,
            ["new"] = next.Issue("agent", "default", "dc1", now).Certificate,
            ["broken"] = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----",
        };
        if (mounted.Length > 0)
        {
            Lab.Set.PutSecret("agent", "all.pem", string.Join('\n', mounted.Split(' ').Select(name => files[name])));
        }

        const string Pod = """
            {"metadata":{"name":"agent","namespace":"default"},
             "spec":{"containers":[{"name":"consul"}],"volumes":[{"name":"tls","secret":{"secretName":"agent"}}]},
             "status":{"podIP":"10.244.9.1","containerStatuses":[{"name":"consul","state":{"running":{}}}]}}
            """;
        Lab.Set.Cluster.Put("pods", JsonNode.Parse(Pod)!.AsObject());
        Lab.Set.Consul.Members.Add(new FakeMember("agent-1", "10.244.9.1", FakePetSet.IdOf("91")) { Role = "node" });
        Lab.Set.Consul.Settings["VerifyIncomingRPC"] = isVerified;
        PetSetObservation set = await Lab.Cluster.Observer.ObserveAsync(await Lab.WorkloadAsync(), default, Token);

        var reader = new AgentTrustReader(
            Lab.Cluster,
            set,
            X509Certificate2.CreateFromPem(files["previous"]),
            X509Certificate2.CreateFromPem(files["next"])
        );

        Assert.Equal([new AgentTrust("agent-1", lacksNextCA, hasPreviousCertificate)], await reader.ReadAsync(Token));
    }
}
