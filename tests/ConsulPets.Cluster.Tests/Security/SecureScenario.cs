using System.Management.Automation;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class SecureScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Default_set_is_closed_to_a_Pod_without_a_token_and_accepts_a_client_agent(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "default");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        shell.Bootstrap("consul", "-Replicas 1");
        ns.Api.PutKey("consul-0", "shop/password", "private-value");
        ns.Api.PutConsul("consul-0", "agent/service/register", """{"Name":"private-service"}""");
        string[] containers = ns.ServerContainers();

        string answers = ReadWithoutToken(ns);

        Assert.Contains("403", answers, StringComparison.Ordinal);
        Assert.DoesNotMatch("private-value|private-service|consul-0|Saved and verified", answers);
        AssertRejectsGossipWithoutKey(ns, shell, shell.Servers()["consul-0"].Text("PodIP"));
        AssertAcceptsAgent(ns);
        Assert.Equal(containers, ns.ServerContainers());
    }

    [Scenario(ClusterKind.Real)]
    public void Secured_set_rejects_clients_without_credentials_and_needs_only_its_name_from_an_operator(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "secure");
        using Shell shell = ns.OperatorShell();
        Assert.Equal("Healthy", shell.Bootstrap("consul", $"-Secure {ShortTimersWithWan}").Text("Status"));
        string address = shell.Servers()["consul-1"].Text("PodIP");
        AssertRejectsStrangers(ns, shell, address);
        AssertRejectsGossipWithoutKey(ns, shell, address);
        foreach (string via in (string[])["ApiProxy", "PortForward", "Direct"])
        {
            Assert.Equal(via, shell.One($"Connect-ConsulPetSet consul @kube -Via {via}").Text("Via"));
            Assert.Equal(3, shell.Ok("Get-ConsulMember").Output.Count);
            Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer").Output.Count);
            Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet -TimeoutSeconds 300").Text("Status"));
            shell.AssertApiWorks();
            shell.None("Find-StalePet -IntervalSeconds 2");
            Wait.Until(shell.PassesQuietly, () => shell.Show("Test-ConsulPetSet"));
            shell.Ok("Disconnect-ConsulPetSet");
        }

        var data = new UserData(ns);
        shell.Ok("Restart-ConsulPet consul-2 @kube -Wait");
        shell.Ok("Set-ConsulAutopilot consul @kube -LastContactThreshold 250ms");
        AssertHidesSecrets(ns, shell);
        AssertKeepsSecretsWithVolumes(ns, shell, data);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Secured_set_with_its_own_CA_is_reached_with_a_token_and_grows(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "own");
        using Shell shell = ns.OperatorShell();
        WriteCa(ns, "ca", isIntermediate: true);
        WriteCa(ns, "wrong", isIntermediate: false);
        shell.Bootstrap(
            "consul",
            $"-Secure -Replicas 1 -CACertificate '{ns.Folder}/ca.pem' -CAKey '{ns.Folder}/ca.key' {ShortTimersWithWan}"
        );

        // A reader cannot read the Secret with the token.
        using Shell reader = ns.ReaderShell();
        ShellResult refused = reader.Run("Get-ConsulMember -PetSet consul @kube");
        Assert.Equal("KubernetesForbidden", refused.ErrorId);
        Assert.Contains("'consul-token'", refused.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Contains("-Token", refused.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        ShellResult set = reader.Ok("Get-ConsulPetSet consul @kube");
        Assert.Equal(("1", "NoAccess"), (set.Output.Single().Text("Ready"), set.Output.Single().Text("Status")));
        Assert.Contains("-Token", Assert.Single(set.Warnings), StringComparison.Ordinal);

        reader.Set("token", new NetworkCredential(string.Empty, ns.Api.ConsulToken("consul")).SecurePassword);
        Assert.Equal("consul-0", reader.One("Get-ConsulMember -PetSet consul @kube -Token $token").Text("Name"));
        reader.Ok("Connect-ConsulPetSet consul @kube -Via PortForward -Token $token");
        Assert.Equal("Leader", reader.One("Get-ConsulPet").Text("RaftRole"));

        string wrong = Path.Combine(ns.Folder, "wrong.pem");
        shell.Ok($"Connect-ConsulPetSet consul @kube -Via PortForward -CACertificate '{ns.Folder}/ca.pem'");
        foreach (string via in (string[])["PortForward", "Direct"])
        {
            Assert.Equal(
                "ConsulUnreachable",
                shell.Run($"Connect-ConsulPetSet consul @kube -Via {via} -CACertificate '{wrong}'").ErrorId
            );
            Assert.NotEmpty(
                shell
                    .Ok($"Connect-ConsulPetSet consul @kube -Via {via} -CACertificate '{wrong}' -SkipCertificateCheck")
                    .Warnings
            );
            Assert.Equal("ConsulUnreachable", shell.Run("Get-ConsulMember").ErrorId);
            shell.Ok("Disconnect-ConsulPetSet");
        }

        shell.Ok("Resize-ConsulPetSet consul 3 @kube");
        Assert.Equal("3", shell.One("Wait-ConsulPetSet consul @kube").Text("HealthyVoters"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Certificate_that_ends_with_its_CA_fails_the_check_which_asks_for_a_new_CA(ClusterKind cluster)
    {
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Certificates";
        using var ns = new TestNamespace(cluster, "last-minute");
        using Shell shell = ns.OperatorShell();
        using var key = RSA.Create(2048);
        DateTimeOffset end = DateTimeOffset.UtcNow.AddMinutes(1);
        using X509Certificate2 ca = CaRequest("old", key).CreateSelfSigned(end.AddYears(-10), end);
        File.WriteAllText(Path.Combine(ns.Folder, "ca.pem"), ca.ExportCertificatePem());
        File.WriteAllText(Path.Combine(ns.Folder, "ca.key"), key.ExportPkcs8PrivateKeyPem());
        SetMode.UseModuleDefault(shell);

        shell.Ok(
            "New-ConsulPetSet consul @kube -Image $image -Replicas 1 "
                + $"-CACertificate '{ns.Folder}/ca.pem' -CAKey '{ns.Folder}/ca.key'"
        );

        Wait.Until(() => shell.One(Check).Text("Result") == "Failed", () => shell.Show(Check));
        Assert.StartsWith("Update-ConsulCA consul", shell.One(Check).Text("Fix"), StringComparison.Ordinal);
    }

    // A CA as a user brings it: self-signed, or intermediate of a company's root that nobody trusts here.
    private static void WriteCa(TestNamespace ns, string name, bool isIntermediate)
    {
        using var rootKey = RSA.Create(2048);
        using X509Certificate2 root = CaRequest("root", rootKey)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddYears(2));
        using var key = RSA.Create(2048);
        CertificateRequest request = CaRequest(name, key);
        using X509Certificate2 certificate = isIntermediate
            ? request.Create(
                root,
                DateTimeOffset.UtcNow.AddDays(-1),
                DateTimeOffset.UtcNow.AddYears(1),
                RandomNumberGenerator.GetBytes(8)
            )
            : request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        File.WriteAllText(Path.Combine(ns.Folder, $"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(ns.Folder, $"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private static CertificateRequest CaRequest(string name, RSA key)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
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
        return request;
    }

    // The CA certificate is no secret, so the Pod gets it.
    private static string ReadWithoutToken(TestNamespace ns)
    {
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: reader }
            spec:
              restartPolicy: Never
              volumes: [{ name: ca, configMap: { name: consul-ca } }]
              containers:
              - name: consul
                image: {{ns.Cluster.ConsulImage}}
                volumeMounts: [{ name: ca, mountPath: /ca }]
                command:
                - /bin/sh
                - -c
                - |
                  export CONSUL_HTTP_ADDR=https://consul-client:8501 CONSUL_CACERT=/ca/ca.crt
                  attempts=0
                  until consul kv get shop/password 2>&1 | grep -e 403 -e private; do
                    [ $((attempts += 1)) -lt 120 ] || exit 1
                    sleep 1
                  done
                  consul kv get -recurse
                  consul catalog services
                  consul catalog nodes
                  consul members
                  consul snapshot save /tmp/all.snap
                  exit 0
            """
        );
        Wait.Until(
            () => ns.Api.Get("pods", "reader").At("status.phase").GetString() == "Succeeded",
            "the Pod gets no answer from Consul"
        );
        return ns.Api.Log("reader");
    }

    // The agent has no certificate of its own, and can read a key only after the servers have issued one.
    private static void AssertAcceptsAgent(TestNamespace ns)
    {
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: agent }
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{ name: secrets, secret: { secretName: consul-server-secrets } }]
              containers:
              - name: consul
                image: {{ns.Cluster.ConsulImage}}
                volumeMounts: [{ name: secrets, mountPath: /secrets }]
                env:
                - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
                - { name: CONSUL_HTTP_TOKEN, valueFrom: { secretKeyRef: { name: consul-token, key: token } } }
                readinessProbe:
                  exec: { command: [consul, kv, get, shop/password] }
                  periodSeconds: 1
                  timeoutSeconds: 10
                command:
                - /bin/sh
                - -ec
                - |
                  mkdir -p /tmp/data/serf
                  cp /secrets/gossip-keyring /tmp/data/serf/local.keyring
                  exec consul agent -data-dir=/tmp/data -bind="$POD_IP" -retry-join=consul -retry-interval=1s \
                    -hcl='auto_encrypt { tls = true } ca_file = "/secrets/ca.crt" verify_outgoing = true' \
                    -hcl="acl { enabled = true, tokens { agent = \"$CONSUL_HTTP_TOKEN\" } }"
            """
        );
        Wait.Until(() => ClientAgentScenario.IsReady(ns.Api.Get("pods", "agent")), () => ns.Api.Log("agent"));
    }

    private static void AssertRejectsStrangers(TestNamespace ns, Shell shell, string address)
    {
        Assert.Equal(403, ns.Api.ConsulStatus("consul-1", "operator/raft/configuration", string.Empty));
        shell.Set("wrong", new NetworkCredential(string.Empty, $"{Guid.NewGuid()}").SecurePassword);
        Assert.Equal(
            "ConsulPermissionDenied",
            shell.Run("Get-ConsulRaftPeer -PetSet consul @kube -Token $wrong").ErrorId
        );

        // Requests without TLS: the HTTP port is closed, and the HTTPS port does not answer them.
        const string Request = "GET /v1/status/leader HTTP/1.0\r\n\r\n";
        Assert.Equal(string.Empty, Send(address, 8500, Request));
        Assert.Matches("^(HTTP/1.0 400 Bad Request[\\s\\S]*)?$", Send(address, 8501, Request));

        // The port for servers, with a certificate of another CA and without one.
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=server.dc1.consul",
            key,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Assert.False(AcceptsRpc(address, certificate));
        Assert.False(AcceptsRpc(address, null));
    }

    private static bool AcceptsRpc(string address, X509Certificate2? certificate)
    {
        // The first byte asks for TLS: RPCTLS in Consul's agent/pool.
        const byte RpcTls = 3;
        try
        {
            using var connection = new TcpClient(address, 8300) { ReceiveTimeout = 10_000 };
            connection.GetStream().WriteByte(RpcTls);
#pragma warning disable CA5359 // The test checks whether the server verifies the client, not the reverse.
            using var secure = new SslStream(connection.GetStream(), leaveInnerStreamOpen: false, static (_, _, _, _) =>
                true
            );
#pragma warning restore CA5359
            secure.AuthenticateAsClient(
                "server.dc1.consul",
                certificate is null ? null : [certificate],
                SslProtocols.None,
                checkCertificateRevocation: false
            );
            secure.WriteByte(0);
            return secure.ReadByte() >= 0;
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException or SocketException)
        {
            return false;
        }
    }

    private static string Send(string address, int port, string text)
    {
        try
        {
            using var connection = new TcpClient(address, port) { ReceiveTimeout = 10_000 };
            connection.GetStream().Write(Encoding.ASCII.GetBytes(text));
            return new StreamReader(connection.GetStream()).ReadToEnd();
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            return string.Empty;
        }
    }

    private static void AssertRejectsGossipWithoutKey(TestNamespace ns, Shell shell, string address)
    {
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: stranger }
            spec:
              restartPolicy: Never
              terminationGracePeriodSeconds: 1
              containers:
              - name: consul
                image: {{ns.Cluster.ConsulImage}}
                command: [/bin/sh, -ec, 'exec consul agent -node=stranger -data-dir=/tmp/stranger -bind="$POD_IP" -retry-join={{address}} -retry-interval=1s -retry-max=3']
                env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
            """
        );

        // The agent ends if it cannot join.
        Wait.Until(
            () => ns.Api.Get("pods", "stranger").At("status.phase").GetString() is "Failed" or "Succeeded",
            "the stranger does not give up"
        );
        Assert.DoesNotContain(
            "stranger",
            shell.Ok("Get-ConsulMember -PetSet consul @kube").Output.Select(static member => member.Text("Name"))
        );
        ns.Api.KillPods("stranger");
    }

    // The commands print as much as they can. The values that the test reads here are also searched for when it ends.
    private static void AssertHidesSecrets(TestNamespace ns, Shell shell)
    {
        foreach (
            JsonElement secret in ns
                .Api.List("secrets")
                .Where(static secret => secret.GetProperty("type").GetString() == "Opaque")
        )
        {
            Assert.All(secret.GetProperty("data").EnumerateObject(), entry =>
                Assert.NotEmpty(ns.Api.Secret(ClusterApi.NameOf(secret), entry.Name))
            );
        }

        shell.Ok(
            $$"""
            $VerbosePreference = $DebugPreference = 'Continue'
            Get-ConsulPetSet consul @kube; Get-ConsulPet -PetSet consul @kube; Get-ConsulMember -PetSet consul @kube; Test-ConsulPetSet consul @kube; Get-ConsulServerCertificate consul @kube
            New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Secure -WhatIf {{ShortTimersWithWan}}
            Update-ConsulGossipKey consul @kube
            Update-ConsulServerCertificate consul @kube -PassThru
            """
        );
        shell.Show("Get-ConsulPetSet consul @kube");
        shell.Show("Get-ConsulPet -PetSet consul @kube");
        ns.AssertNoSecretLeaked();
    }

    private static void AssertKeepsSecretsWithVolumes(TestNamespace ns, Shell shell, UserData data)
    {
        string token = ns.Api.Secret("consul-token", "token");
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        Assert.Equal(token, ns.Api.Secret("consul-token", "token"));
        SetMode.UseModuleDefault(shell);
        Assert.Equal("Healthy", shell.Bootstrap("consul", $"-AdoptVolumes {ShortTimersWithWan}").Text("Status"));
        Assert.Equal(403, ns.Api.ConsulStatus("consul-1", "operator/raft/configuration", string.Empty));
        Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer -PetSet consul @kube").Output.Count);
        data.AssertOnEveryServer();
        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes -Wait");
        Assert.DoesNotContain(ns.Api.Names("secrets"), static name =>
            name.StartsWith("consul-", StringComparison.Ordinal)
        );
    }
}
