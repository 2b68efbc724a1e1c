using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A config entry of each kind that Consul has without a license, in an order that it accepts. Variants differ in one
/// field of each.
/// </summary>
internal static class SampleEntries
{
    public const string Secret = "not-for-the-screen";

    private static readonly Lazy<string> Certificate = new(CreateCertificate);

    public static string[] Create(int variant, bool isModern) =>
        [.. CreateBasicEntries(variant), .. isModern ? CreateModernEntries(variant) : []];

    private static string[] CreateBasicEntries(int variant) =>
        [
            $$$"""
                {"Kind":"proxy-defaults","Name":"global","MeshGateway":{"Mode":"local"},
                 "Config":{"protocol":"http","off":false,"empty":"","below":-70000,"part":0.1,"deep":{"list":[{{{variant}}},"ü"],"key":"{{{Secret}}}"} } }
                """,
            $$$"""{"Kind":"service-defaults","Name":"db","Protocol":"tcp","ExternalSNI":"db{{{variant}}}.example"}""",
            $$$"""
                {"Kind":"service-resolver","Name":"web","ConnectTimeout":"1m30s","Failover":{"*":{"Service":"spare"}},
                 "Subsets":{"v1":{"Filter":"Service.Meta.version == 1"},"all":{},"empty{{{variant}}}":{} } }
                """,
            $$$"""
                {"Kind":"service-splitter","Name":"web",
                 "Splits":[{"Weight":33.3{{{variant}}},"ServiceSubset":"v1"},{"Weight":66.6{{{10
                    - variant}}},"ServiceSubset":"all"}]}
                """,
            $$$"""
                {"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"/a","Header":[{"Name":"key","Exact":"{{{Secret}}}"}]}},
                 "Destination":{"ServiceSubset":"v1","RequestTimeout":"{{{variant}}}500ms","RetryOnStatusCodes":[503]}}]}
                """,
            $$$"""{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":808{{{variant}}},"Protocol":"http","Services":[{"Name":"web"}]}]}""",
            $$$"""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"billing","SNI":"b{{{variant}}}.example"}],"Meta":{"empty":""}}""",
        ];

    private static string[] CreateModernEntries(int variant) =>
        [
            $$$"""{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true,"TLS":{"Incoming":{"TLSMinVersion":"TLSv1_{{{variant}}}"} } }""",
            // The first variant turns the ejection off, and the second has the default.
            $$$"""
                {"Kind":"service-defaults","Name":"api","Protocol":"http","MutualTLSMode":"permissive",
                 "UpstreamConfig":{"Defaults":{"Limits":{"MaxConnections":0},
                 "PassiveHealthCheck":{"Interval":"5s","BaseEjectionTime":"20s","EnforcingConsecutive5xx":{{{(
                    variant == 1 ? "0" : "null"
                )}}} } } } }
                """,
            $$$"""
                {"Kind":"jwt-provider","Name":"login","JSONWebKeySet":{"Remote":{"URI":"https://login.example/keys","CacheDuration":"{{{variant}}}h",
                 "JWKSCluster":{"TLSCertificates":{"TrustedCA":{"InlineBytes":[255,0,1]} } } } } }
                """,
            $$$"""
                {"Kind":"service-intentions","Name":"api","JWT":{"Providers":[{"Name":"login"}]},"Meta":{"team":"a"},
                 "Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/v{{{variant}}}"}}]}]}
                """,
            $$$"""{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"east{{{variant}}}"}]}]}""",
            $$$"""{"Kind":"inline-certificate","Name":"site",{{{Certificate.Value}}},"Meta":{"variant":"{{{variant}}}"}}""",
            $$$"""{"Kind":"file-system-certificate","Name":"disk","Certificate":"/tls/{{{variant}}}.crt","PrivateKey":"/tls/key"}""",
            $$$"""
                {"Kind":"api-gateway","Name":"edge","Listeners":[{"Name":"tcp","Port":900{{{variant}}},"Protocol":"tcp"},
                 {"Name":"http","Port":8443,"Protocol":"http","TLS":{"Certificates":[{"Kind":"inline-certificate","Name":"site"}]}}]}
                """,
            $$$"""
                {"Kind":"http-route","Name":"shop","Parents":[{"Kind":"api-gateway","Name":"edge","SectionName":"http"}],
                 "Rules":[{"Services":[{"Name":"web"}],"Filters":{"TimeoutFilter":{"RequestTimeout":"{{{variant}}}s"} } }]}
                """,
            $$$"""
                {"Kind":"tcp-route","Name":"sql","Parents":[{"Kind":"api-gateway","Name":"edge","SectionName":"tcp"}],
                 "Services":[{"Name":"db{{{variant}}}"}]}
                """,
        ];

    private static string CreateCertificate()
    {
        using var key = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=site.example",
            key,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return JsonSerializer.Serialize(
            new { Certificate = certificate.ExportCertificatePem(), PrivateKey = key.ExportRSAPrivateKeyPem() }
        )[1..^1];
    }
}
