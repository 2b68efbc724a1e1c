using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Security;

public class PetSetSecretsTests : FakeClusterTest
{
    private static readonly PetSetSpecification Secure = new()
    {
        Name = "fresh",
        Namespace = "default",
        Security = new PetSetSecurity(true, true, true),
    };
    private static readonly CreationOptions NoChoices = new(false, false, false);

    private async Task<ObservedWorkload> CreateAsync(
        PetSetSpecification? specification = null,
        CreationOptions? choices = null
    )
    {
        var creator = new PetSetCreator(Lab.Cluster);
        CreationPlan plan = await creator.PlanAsync(specification ?? Secure, new(), choices ?? NoChoices, Token);
        return await creator.CreateAsync(plan, choices ?? NoChoices, Token);
    }

    private string Entry(string secret, string entry) =>
        Encoding.UTF8.GetString(
            Convert.FromBase64String((string)Lab.Set.Cluster.Find("default", "secrets", secret)!["data"]![entry]!)
        );

    private Dictionary<string, string> Kept() =>
        Lab
            .Set.Cluster.All("secrets")
            .ToDictionary(
                static secret => (string)secret["metadata"]!["name"]!,
                static secret => secret["data"]!.ToJsonString()
            );

    [Fact]
    public async Task Secret_values_are_only_in_Secrets()
    {
        ObservedWorkload created = await CreateAsync();
        Assert.Equal(("fresh-token", "fresh-ca"), (created.TokenSecret, created.CAConfigMap));
        Assert.Equal(
            ["fresh-token", "fresh-ca", "fresh-server-secrets"],
            Lab.Server.Writes.Take(3).Select(static write => (string)JsonNode.Parse(write.Body)!["metadata"]!["name"]!)
        );

        var configuration = JsonNode.Parse(Entry("fresh-server-secrets", "secrets.json"))!;
        string token = Entry("fresh-token", "token");
        Assert.Equal(token, (string)configuration["acl"]!["tokens"]!["master"]!);
        Assert.Equal(32, Convert.FromBase64String((string)configuration["encrypt"]!).Length);
        Assert.Equal($"[\"{configuration["encrypt"]}\"]", Entry("fresh-server-secrets", "gossip-keyring"));
        string[] secrets =
        [
            token,
            (string)configuration["encrypt"]!,
            .. ((string[])["fresh-ca/ca.key", "fresh-server-secrets/tls.key"]).Select(entryPath =>
                Entry(entryPath.Split('/')[0], entryPath.Split('/')[1]).Split('\n')[1]
            ),
        ];
        foreach (
            FakeRequest write in Lab.Server.Requests.Where(static request =>
                request.Body.Length > 0 && !request.Path.EndsWith("/secrets", StringComparison.Ordinal)
            )
        )
        {
            Assert.All(secrets, secret => Assert.DoesNotContain(secret, write.Body, StringComparison.Ordinal));
        }

        Assert.All(Lab.Details, detail =>
            Assert.All(secrets, secret => Assert.DoesNotContain(secret, detail, StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task An_update_adds_the_recovery_token_to_a_set_that_lacks_it()
    {
        ObservedWorkload created = await CreateAsync();
        JsonNode configuration = JsonNode.Parse(Entry("fresh-server-secrets", "secrets.json"))!;
        string old = configuration.ToJsonString();
        configuration["acl"]!["tokens"]!.AsObject().Remove("agent_master");
        Lab.Set.Cluster.Change("default", "secrets", "fresh-server-secrets", secret =>
            secret["data"]!["secrets.json"] = Convert.ToBase64String(
                Encoding.UTF8.GetBytes(configuration.ToJsonString())
            )
        );

        PreparedTemplate template = await new TemplatePreparer(Lab.Cluster).PrepareUpdateAsync(
            created,
            new TemplateChange(),
            Token
        );
        await new OperationWriter(Lab.Cluster, template).PrepareAsync(created, Token);
        JsonNode updated = JsonNode.Parse(Entry("fresh-server-secrets", "secrets.json"))!;
        Assert.True(Guid.TryParse((string?)updated["acl"]!["tokens"]!["agent_master"], out _));
        updated["acl"]!["tokens"]!["agent_master"] = JsonNode.Parse(old)!["acl"]!["tokens"]![
            "agent_master"
        ]!.DeepClone();
        Assert.Equal(old, updated.ToJsonString());
        Assert.False(
            (
                await new TemplatePreparer(Lab.Cluster).PrepareUpdateAsync(created, new TemplateChange(), Token)
            ).AddsRecoveryToken
        );
    }

    [Fact]
    public async Task The_CA_issues_the_servers_certificate_with_the_required_names()
    {
        await CreateAsync();
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(
            Entry("fresh-server-secrets", "tls.crt"),
            Entry("fresh-server-secrets", "tls.key")
        );
        using var chain = new X509Chain
        {
            ChainPolicy =
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(
            (string)Lab.Set.Cluster.Find("default", "configmaps", "fresh-ca")!["data"]!["ca.crt"]!
        );
        Assert.True(
            chain.Build(certificate),
            string.Join(", ", chain.ChainStatus.Select(static status => status.StatusInformation))
        );
        Assert.All(
            [
                "server.dc1.consul",
                "localhost",
                "fresh.default.svc",
                "fresh-client",
                "consul-0.fresh.default.svc",
                "127.0.0.1",
            ],
            name => Assert.True(certificate.MatchesHostname(name), name)
        );
    }

    // The parameter is the number of writes before the interruption.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(6)]
    [InlineData(9)]
    public async Task An_interrupted_run_continues_with_the_same_secrets(int writes)
    {
        using var killed = new CancellationTokenSource();
        CreationPlan plan = await new PetSetCreator(Lab.Cluster).PlanAsync(Secure, new(), NoChoices, Token);
        int before = Lab.Server.Writes.Count;
        var api = new KubernetesApi(Lab.Connection)
        {
            OnRequest = request =>
            {
                if (!request.StartsWith("GET", StringComparison.Ordinal) && Lab.Server.Writes.Count - before == writes)
                {
                    killed.Cancel();
                }
            },
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            new PetSetCreator(new ClusterConnection(api)).CreateAsync(plan, NoChoices, killed.Token)
        );
        Dictionary<string, string> kept = Kept();
        Assert.Equal(Math.Min(writes, 3), kept.Count);
        await CreateAsync();
        Assert.Equal(3, Kept().Count);
        Assert.Empty(kept.Except(Kept()));
    }

    [Fact]
    public async Task A_repeated_run_changes_nothing()
    {
        await CreateAsync();
        Dictionary<string, string> kept = Kept();
        CreationPlan plan = await new PetSetCreator(Lab.Cluster).PlanAsync(Secure, new(), NoChoices, Token);
        Assert.Equal(3, plan.Steps.Count(static step => step.Action == "keep the Secret"));
        await CreateAsync();
        Assert.Equal(kept, Kept());
    }

    // For example, the token of a ServiceAccount with the name of the set.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Secret_of_another_application_is_not_used_or_deleted(bool purges)
    {
        Lab.Set.PutSecret("fresh-token", "token", "an account's");
        await FailsAsync(ErrorId.SecretNotManaged, () =>
            CreateAsync(choices: NoChoices with { PurgeVolumes = purges })
        );
        Assert.Empty(Lab.Server.Writes);
    }

    // The servers would reject each other's certificates.
    [Fact]
    public async Task A_certificate_for_another_datacenter_is_rejected()
    {
        await new PetSetSecrets(Lab.Api).EnsureAsync(Secure, null, DateTimeOffset.UtcNow, Token);
        await FailsAsync(ErrorId.SecretsDiffer, () => CreateAsync(Secure with { Datacenter = "east" }));
        Assert.Null(Lab.Set.Cluster.Find("default", "statefulsets", "fresh"));
    }

    // With it, the servers would not start.
    [Theory]
    [InlineData(true, false, false, "ca.crt")]
    [InlineData(false, true, false, "encrypt")]
    [InlineData(false, true, true, "encrypt")]
    public async Task An_incomplete_Secret_is_rejected(bool gossip, bool tls, bool acl, string lacking)
    {
        PetSetSpecification part = Secure with { Security = new PetSetSecurity(gossip, tls, acl) };
        await new PetSetSecrets(Lab.Api).EnsureAsync(part, null, DateTimeOffset.UtcNow, Token);
        ConsulPetsException refused = await FailsAsync(ErrorId.SecretIncomplete, () => CreateAsync());
        Assert.Contains(lacking, refused.Message, StringComparison.Ordinal);
        Assert.Matches("loses its keys.*copy.*kubectl delete", refused.RecommendedAction);
        Assert.Null(Lab.Set.Cluster.Find("default", "statefulsets", "fresh"));
    }

    [Fact]
    public async Task The_key_of_a_supplied_CA_is_not_stored()
    {
        using CertificateAuthority own = CertificateAuthority.Create("own", DateTimeOffset.UtcNow),
            other = CertificateAuthority.Create("other", DateTimeOffset.UtcNow);
        CreationOptions choices = NoChoices with { CA = new SuppliedCA(own.Certificate, own.Key) };
        await CreateAsync(choices: choices);
        Assert.Equal(own.Certificate, Entry("fresh-ca", "ca.crt"));
        Assert.DoesNotContain(Lab.Set.Cluster.All("secrets"), static secret =>
            secret["data"]!.AsObject().ContainsKey("ca.key")
        );
        await CreateAsync(choices: choices);
        await FailsAsync(ErrorId.SecretsDiffer, () =>
            CreateAsync(choices: NoChoices with { CA = new SuppliedCA(other.Certificate, other.Key) })
        );
        await FailsAsync(ErrorId.CACertificateInvalid, () =>
            CreateAsync(
                Secure with
                {
                    Name = "another",
                },
                NoChoices with
                {
                    CA = new SuppliedCA(own.Certificate, other.Key),
                }
            )
        );
    }

    [Theory]
    [InlineData("""{ "encrypt": "c2VjcmV0" }""")]
    [InlineData("""{ "acl": { "tokens": { "master": "secret" } } }""")]
    [InlineData("""{ "Encrypt": "c2VjcmV0" }""")]
    [InlineData("""{ "connect": { "ca_provider": "vault", "ca_config": { "token": "c2VjcmV0" } } }""")]
    public async Task A_secret_in_ServerConfig_is_rejected(string configuration)
    {
        ConsulPetsException refused = await FailsAsync(ErrorId.ServerConfigSecret, () =>
            CreateAsync(Secure with { ServerConfigJson = configuration })
        );
        Assert.DoesNotContain("c2VjcmV0", refused.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    /// <summary>The certificate of the servers is for another name, so they would not elect a leader.</summary>
    [Theory]
    [InlineData("""{ "domain": "corp.example" }""")]
    [InlineData("""{ "datacenter": "dc2" }""")]
    public async Task Setting_that_the_certificate_does_not_match_is_rejected(string configuration)
    {
        await FailsAsync(ErrorId.ServerConfigInvalid, () =>
            CreateAsync(Secure with { ServerConfigJson = configuration })
        );
        Assert.Empty(Lab.Server.Writes);
    }

    /// <summary>The servers would reject a certificate from a new CA.</summary>
    [Fact]
    public async Task Lost_CA_is_not_replaced_while_servers_trust_it()
    {
        await CreateAsync();
        string certificate = Entry("fresh-ca", "ca.crt");
        string key = Entry("fresh-ca", "ca.key");
        Lab.Set.Cluster.Remove("default", "secrets", "fresh-ca");
        await FailsAsync(ErrorId.SecretsDiffer, () => CreateAsync());
        Assert.Null(Lab.Set.Cluster.Find("default", "secrets", "fresh-ca"));
        await CreateAsync(choices: NoChoices with { CA = new SuppliedCA(certificate, key) });
        Assert.Equal(certificate, Entry("fresh-ca", "ca.crt"));
    }

    [Fact]
    public async Task Secrets_are_deleted_only_with_the_data()
    {
        await CreateAsync();
        var remover = new PetSetRemover(Lab.Cluster);
        RemovalPlan keeps = await remover.PlanAsync("default", "fresh", keepPods: false, purgeVolumes: false, Token);
        Assert.DoesNotContain(keeps.Targets, static target => target.Resource.Kind == "Secret");
        RemovalPlan purges = await remover.PlanAsync("default", "fresh", keepPods: false, purgeVolumes: true, Token);
        await remover.RemoveAsync(purges, waits: false, TimeSpan.FromSeconds(30), Token);
        Assert.Empty(Kept());
    }
}
