using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Servers as HashiCorp's Helm chart installs them, with the release name "consul". Its jobs need an image that the
/// test cluster does not have, so this class does their work (hashicorp/consul-k8s, control-plane/subcommand: tls-init,
/// gossip-encryption-autogenerate, server-acl-init). On a real cluster, the injector is down.
/// </summary>
public sealed class HelmRelease(TestNamespace ns, bool isSecured, string? program = null)
{
    public const string Set = "consul-server";

    private readonly Helm helm = new(ns, program ?? Helm.Programs[0]);

    public static string Chart { get; } = Path.Combine(AppContext.BaseDirectory, "Fixtures", "chart");

    public static string[] Servers { get; } = ["consul-server-0", "consul-server-1", "consul-server-2"];

    /// <summary>What Helm applies.</summary>
    public string Manifest => helm.Run($"template {Arguments}");

    private string Arguments =>
        $"consul {Chart} --set secured={isSecured},policyVersion={ns.Api.PolicyVersion.Split('/')[^1]},"
        + $"global.image={ns.Cluster.ConsulImage},global.imageK8S={ns.Cluster.ConsulImage}";

    /// <summary>The name of a Secret of the release that a set belongs to.</summary>
    public static string GetSecretName(string set, string name) =>
        set.EndsWith("-server", StringComparison.Ordinal) ? $"{set[..^"-server".Length]}-{name}" : string.Empty;

    /// <summary>Installs the release, and waits until its servers are healthy.</summary>
    public void Install(Shell shell)
    {
        if (isSecured)
        {
            CreateSecret("gossip-encryption-key", ("key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))));
            CreateCA();
            IssueCertificate();
        }

        Apply();
        if (ns.Kind == ClusterKind.Real)
        {
            AddFailingWebhook("consul-connect-injector.consul.hashicorp.com", exemptApp: "consul");
        }

        if (isSecured)
        {
            CreateToken();
        }

        Assert.Equal("Healthy", shell.One($"Wait-ConsulPetSet {Set} @kube -TimeoutSeconds 300").Text("Status"));
    }

    /// <summary>Upgrades the release with the same values.</summary>
    public void Upgrade()
    {
        if (isSecured)
        {
            IssueCertificate();
        }

        Apply();
    }

    /// <summary>Adds a webhook that cannot be called, so that the namespace rejects new Pods.</summary>
    public void AddFailingWebhook(string name, string exemptApp)
    {
        string uid = $"{ns.Api.Get($"/api/v1/namespaces/{ns.Name}").At("metadata.uid")}";
        string manifest = $$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata:
              name: {{ns.Name}}-{{exemptApp}}
              ownerReferences: [{ apiVersion: v1, kind: Namespace, name: {{ns.Name}}, uid: {{uid}} }]
            webhooks:
              - name: {{name}}
                objectSelector: { matchExpressions: [{ key: app, operator: NotIn, values: [{{exemptApp}}] }] }
                namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ns.Name}} } }
                failurePolicy: Fail
                sideEffects: None
                admissionReviewVersions: [v1]
                clientConfig: { service: { name: consul-connect-injector, namespace: {{ns.Name}}, path: /mutate } }
                rules: [{ operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods] }]
            """;
        new Kubectl(ns).Run("create -f -", manifest);
    }

    // Helm stores its releases with Protocol Buffers, which the sandbox does not accept.
    private string Apply() =>
        ns.Kind == ClusterKind.Real
            ? helm.Run($"upgrade --install {Arguments}")
            : new Kubectl(ns).Run("apply --server-side --field-manager=helm -f -", Manifest);

    private void CreateCA()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(
            "CN=Consul Agent CA, O=HashiCorp Inc., C=US",
            key,
            HashAlgorithmName.SHA256
        );
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using X509Certificate2 ca = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddMinutes(-1),
            DateTimeOffset.UtcNow.AddYears(10)
        );
        CreateSecret("ca-cert", ("tls.crt", ca.ExportCertificatePem()));
        CreateSecret("ca-key", ("tls.key", key.ExportECPrivateKeyPem()));
    }

    // The job does this before each upgrade. It takes the first certificate, and fails if the key does not belong to
    // it.
    private void IssueCertificate()
    {
        using var ca = X509Certificate2.CreateFromPem(
            ns.Api.Secret("consul-ca-cert", "tls.crt"),
            ns.Api.Secret("consul-ca-key", "tls.key")
        );
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=server.dc1.consul", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")],
                critical: false
            )
        );
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(ca, true, false));
        var names = new SubjectAlternativeNameBuilder();
        Array.ForEach(
            ["consul-server", "*.consul-server", $"consul-server.{ns.Name}.svc", "server.dc1.consul", "localhost"],
            names.AddDnsName
        );
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.Create(
            ca,
            ca.NotBefore,
            DateTimeOffset.UtcNow.AddDays(730),
            RandomNumberGenerator.GetBytes(8)
        );
        if (ns.Api.Names("secrets").Contains("consul-server-cert"))
        {
            ns.Api.Patch("secrets", "consul-server-cert", $"{{\"data\":{{{FormatTlsEntries(certificate, key)}}}}}");
        }
        else
        {
            ns.Api.Create(
                $"{{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{{\"name\":\"consul-server-cert\"}},\"type\":\"kubernetes.io/tls\",\"data\":{{{FormatTlsEntries(certificate, key)}}}}}"
            );
        }
    }

    private static string FormatTlsEntries(X509Certificate2 certificate, ECDsa key) =>
        $"\"tls.crt\":\"{ToBase64(certificate.ExportCertificatePem())}\",\"tls.key\":\"{ToBase64(key.ExportECPrivateKeyPem())}\"";

    // The job bootstraps the ACLs after the first start, and gives each server a token for its agent.
    private void CreateToken()
    {
        string token = ns.Api.BootstrapAcls(Servers);
        CreateSecret("bootstrap-acl-token", ("token", token));
        foreach (string server in Servers)
        {
            ns.Api.PutConsul(server, "agent/token/agent", $"{{\"Token\":\"{token}\"}}", token);
        }
    }

    private void CreateSecret(string name, (string Key, string Value) entry) =>
        ns.Api.Create(
            $"apiVersion: v1\nkind: Secret\nmetadata: {{ name: consul-{name} }}\n"
                + $"data: {{ {entry.Key}: {ToBase64(entry.Value)} }}"
        );

    private static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
