using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Security;

namespace ConsulPets.Engine.Tests.Security;

public class CARotatorTests : FakeClusterTest
{
    [Theory]
    [InlineData(-20, -10, true, "expired")]
    [InlineData(10, 20, true, "not valid before")]
    [InlineData(-10, 20, false, "Subject Key Identifier")]
    public void CA_that_cannot_issue_certificates_is_rejected(int begin, int end, bool hasIdentifier, string problem)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                0,
                critical: true
            )
        );
        if (hasIdentifier)
        {
            request.CertificateExtensions.Add(
                new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false)
            );
        }

        using X509Certificate2 ca = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(begin),
            DateTimeOffset.UtcNow.AddDays(end)
        );
        ConsulPetsException refused = Assert.Throws<ConsulPetsException>(() =>
            CertificateAuthority.Load(ca.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem())
        );
        Assert.Equal(ErrorId.CACertificateInvalid, refused.ErrorId);
        Assert.Contains(problem, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CA_certificate_that_another_tool_writes_is_not_rotated()
    {
        Lab.Set.Change(static set =>
        {
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/ca-config-map"] = "consul-ca" };
            set["spec"]!["template"]!["spec"]!["volumes"] = JsonNode.Parse(
                """[{"name":"secrets","secret":{"secretName":"consul-server-secrets"}}]"""
            );
        });
        Lab.Set.Cluster.Put(
            "configmaps",
            JsonNode
                .Parse(
                    """{"metadata":{"name":"consul-ca","namespace":"default","labels":{"argocd.argoproj.io/instance":"consul"}}}"""
                )!
                .AsObject()
        );
        var rotator = new CARotator(Lab.Cluster, await Lab.WorkloadAsync(), ca: null);
        ConsulPetsException refused = await FailsAsync(ErrorId.SecretIsManaged, () => rotator.PlanAsync(Token));
        Assert.Contains(
            "ConfigMap 'default/consul-ca', because it belongs to Argo CD",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(8500, ErrorId.TlsNotEnabled)]
    [InlineData(8501, ErrorId.CANotManaged)]
    public async Task CA_that_is_stored_elsewhere_is_not_managed(int port, ErrorId expected)
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-0", pod =>
            pod["spec"]!["containers"]![0]!["ports"] = new JsonArray(new JsonObject { ["containerPort"] = port })
        );
        var rotator = new CARotator(Lab.Cluster, await Lab.WorkloadAsync(), ca: null);
        await FailsAsync(expected, () => rotator.PlanAsync(Token));
    }

    [Fact]
    public async Task CA_without_a_stored_key_must_be_specified()
    {
        var store = new CAStore(Lab.Api, await Lab.WorkloadAsync());
        ConsulPetsException refused = await FailsAsync(ErrorId.CAKeyRequired, () =>
            store.LoadAsync(suppliedCA: null, Token)
        );
        Assert.Contains("-CAKey", refused.RecommendedAction, StringComparison.Ordinal);
    }
}
