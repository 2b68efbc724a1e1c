using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

public sealed class CopiedSetTests : FakeShellTest
{
    private const string Copy =
        "New-ConsulPetSet copy @kube -Manifest (Export-ConsulPetSet first @kube -IncludeSecret)";

    private bool HasNewNames =>
        X509Certificate2
            .CreateFromPem(Written("copy-server-secrets", "tls.crt"))
            .MatchesHostname("copy-client.default.svc");

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Server.On(
            "GET",
            "/apis/policy/v1",
            200,
            """{ "resources": [{ "name": "poddisruptionbudgets", "kind": "PodDisruptionBudget", "namespaced": true }] }"""
        );
    }

    [Fact]
    public void Copy_of_an_open_set_stays_open()
    {
        Shell.Ok($"New-ConsulPetSet first @kube -Insecure; {Copy}");
        Assert.Empty(Set.Cluster.All("secrets"));
    }

    [Fact]
    public void Copy_gets_a_certificate_for_its_names_and_the_specified_size()
    {
        Shell.Ok($"New-ConsulPetSet first @kube -Secure; {Copy} -StorageSize 7Gi");
        Assert.Contains("7Gi", Server.Writes[^1].Body, StringComparison.Ordinal);
        Assert.True(HasNewNames);
    }

    [Fact]
    public void Copy_with_the_CA_of_the_user_needs_its_key()
    {
        Shell.Ok("New-ConsulPetSet right @kube -Insecure -Tls; New-ConsulPetSet wrong @kube -Insecure -Tls");
        Shell.Ok($"New-ConsulPetSet first @kube -Insecure -Tls {CAOf("right")}");
        Assert.Contains("-CAKey", string.Concat(Shell.Ok($"{Copy} -WhatIf").Warnings), StringComparison.Ordinal);
        Assert.Equal("SecretsDiffer", Shell.Run($"{Copy} {CAOf("wrong")}").ErrorId);
        Shell.Ok($"{Copy} {CAOf("right")}");
        Assert.True(HasNewNames);
    }

    private string CAOf(string set)
    {
        string path = Path.Combine(Server.Folder, set);
        File.WriteAllText($"{path}.crt", Written($"{set}-ca", "ca.crt"));
        File.WriteAllText($"{path}.key", Written($"{set}-ca", "ca.key"));
        return $"-CACertificate '{path}.crt' -CAKey '{path}.key'";
    }

    private string Written(string secret, string entry)
    {
        JsonNode item = Server
            .Writes.Where(static request => request.Path.Contains("/secrets", StringComparison.Ordinal))
            .Select(static request => JsonNode.Parse(request.Body)!)
            .Last(item => (string?)item["metadata"]!["name"] == secret);
        return Encoding.UTF8.GetString(Convert.FromBase64String((string)item["data"]![entry]!));
    }
}
