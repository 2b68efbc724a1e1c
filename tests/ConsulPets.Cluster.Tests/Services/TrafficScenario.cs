using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Test-ConsulService tries names and connections, with callers in another namespace that use CoreDNS.
/// </summary>
public sealed class TrafficScenario(ITestOutputHelper output)
{
    private const string Sleep = "command: [sleep, '900']";
    private const string BlockBare = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: { name: block-bare }
        spec: { podSelector: { matchLabels: { app: bare } }, policyTypes: [Egress] }
        """;

    [Scenario(ClusterKind.Real, NeedsCoreDns = true)]
    public void Names_and_connections_are_tried(ClusterKind cluster)
    {
        using var servers = new TestNamespace(TestCluster.Get(cluster), "traffic");
        using var shop = new TestNamespace(servers.Cluster, "traffic-shop");
        using Shell shell = servers.OperatorShell();
        using Shell reader = servers.ReaderShell();
        using Shell admin = servers.NewShell(Environment.GetEnvironmentVariable("CONSULPETS_TEST_KUBECONFIG")!);
        SetMode.AllowUnsecuredSets(shell);
        shell.Ok("New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Replicas 1 -Wait -TimeoutSeconds 300");
        try
        {
            StartApplications(servers, shop);
            string viewer = $"{shop.Name}/viewer";
            string[] viewerWrites = ListWrites(shop, "viewer");
            Expect(
                admin,
                $"db -FromPod {viewer}",
                $"Traffic: Passed: In {viewer}, .*matches the catalog.*TCP connects"
            );
            Expect(admin, $"local -FromPod {viewer}", "^Traffic: Failed: .*:9090 is refused.*loopback");
            Expect(
                shell,
                "db -Deep",
                "^Traffic: Warning: In a short-lived Pod.*does not forward '.consul'.*TCP connects"
            );
            Expect(admin, $"* -FromPod {viewer}", "Traffic: Failed: .*:9090 is refused");
            Expect(
                admin,
                $"v1.db.service.consul -FromPod {viewer}",
                "Traffic: Passed: .*v1.db.service.consul resolves"
            );
            Expect(reader, "db -Deep", "^Traffic: Unknown");
            Expect(reader, "db -FromPod consul-0", "^Traffic: Unknown");
            Expect(
                admin,
                $"db -FromPod {shop.Name}/bare",
                "Traffic: Passed: In a short-lived Pod.*lacks sh.*cannot show"
            );
            Expect(admin, $"db -FromPod {shop.Name}/db", "^Traffic: Warning: .*does not forward.*lacks getent");
            Expect(admin, $"-Pod {viewer} -Deep", "Traffic: Passed: .*the address for Consul");
            Expect(
                admin,
                $"-Pod {shop.Name}/writer -Deep",
                $"^Traffic: Failed: .*CONSUL_HTTP_ADDR.*'consul' does not resolve.*consul-client.{servers.Name}.svc"
            );

            new Kubectl(shop).Run("create -f -", BlockBare);
            Expect(admin, $"db -FromPod {shop.Name}/bare", "^Traffic: Unknown: .*NetworkPolicy .*/block-bare");

            // Catalog sync creates this Service.
            shop.Api.Create(
                """
                apiVersion: v1
                kind: Service
                metadata: { name: consul }
                spec: { type: ExternalName, externalName: consul.service.consul }
                """
            );
            WaitForName(shop, "consul");
            Expect(admin, $"db -FromPod {viewer}", "^Traffic: Failed: Wrong answer.*final dot");
            Expect(admin, $"db.service.consul. -FromPod {viewer}", "Traffic: Passed");

            Assert.Equal(viewerWrites, ListWrites(shop, "viewer"));
            Assert.Equal(["bare", "db", "dns", "viewer", "writer"], shop.Api.Names("pods"));
            Assert.Equal(["consul-0"], servers.Api.Names("pods"));
        }
        finally
        {
            shop.Api.Delete("clusterrolebindings", shop.Name);
            shop.Api.Delete("clusterroles", shop.Name);
        }

        void Expect(Shell session, string arguments, string pattern)
        {
            ShellResult result = session.Ok($"Test-ConsulService {arguments} -PetSet {servers.Name}/consul @kube");
            string results = string.Join('\n', result.Output);
            output.WriteLine($"> {arguments}\n{results}");
            Assert.Empty(result.Warnings);
            Assert.Matches(pattern, results);
        }
    }

    // The kubelet of Kubernetes 1.37 still adds to the status after the Pod is ready.
    private static string[] ListWrites(TestNamespace ns, string pod) =>
        [
            .. ns
                .Api.Get("pods", pod)
                .At("metadata.managedFields")
                .EnumerateArray()
                .Where(static entry => entry.At("manager").GetString() != "kubelet")
                .Select(static entry => entry.GetRawText()),
        ];

    private static void StartApplications(TestNamespace servers, TestNamespace shop)
    {
        string dnsAddress = StartCoreDns(shop, WaitForAddress(servers, "consul-0"));
        string dns =
            $"dnsPolicy: None, dnsConfig: {{ nameservers: [{dnsAddress}], options: [{{ name: ndots, value: "
            + $"'5' }}], searches: [{shop.Name}.svc.cluster.local, svc.cluster.local, cluster.local] }}";
        string image = shop.Cluster.ConsulImage;
        shop.Api.Create(
            $$"""
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: viewer }
            data: { CONSUL_HTTP_ADDR: "http://consul-client.{{servers.Name}}:8500" }
            """
        );
        CreatePod(
            shop,
            "db",
            "busybox",
            "command: [sh, -c, 'httpd -h /tmp -p 127.0.0.1:9090 && httpd -h /tmp -f -p 8080']"
        );
        CreatePod(shop, "viewer", image, $"{Sleep}, envFrom: [{{ configMapRef: {{ name: viewer }} }}]", dns);
        CreatePod(shop, "writer", image, $"{Sleep}, env: [{{ name: CONSUL_HTTP_ADDR, value: 'consul:8500' }}]");
        CreatePod(shop, "bare", "busybox", "command: [/bin/sleep, '900'], env: [{ name: PATH, value: /none }]", dns);
        string address = WaitForAddress(shop, "db");
        foreach ((string name, int port) in new[] { ("db", 8080), ("local", 9090) })
        {
            var registration = new
            {
                Node = "shop",
                Address = address,
                Service = new
                {
                    Service = name,
                    Address = address,
                    Port = port,
                    Tags = (string[])["v1"],
                },
            };
            servers.Api.PutConsul("consul-0", "catalog/register", JsonSerializer.Serialize(registration));
        }

        Array.ForEach(["viewer", "writer", "bare"], pod => WaitForAddress(shop, pod));
        WaitForName(shop, $"consul-client.{servers.Name}");
    }

    private static string StartCoreDns(TestNamespace shop, string serverAddress)
    {
        shop.Api.CreateAccount("dns");
        shop.Api.Create(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: {{shop.Name}} }
            rules:
              - { apiGroups: [""], resources: [endpoints, namespaces, services], verbs: [list, watch] }
              - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: {{shop.Name}} }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{shop.Name}} }
            subjects: [{ kind: ServiceAccount, name: dns, namespace: {{shop.Name}} }]
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: dns }
            data:
              Corefile: |
                cluster.local {
                  kubernetes
                }
                consul {
                  forward . {{serverAddress}}:8600
                }
            """
        );
        CreatePod(
            shop,
            "dns",
            "busybox",
            "command: [/coredns, -conf, /config/Corefile], volumeMounts: [{ name: config, mountPath: "
                + "/config }, { name: program, mountPath: /coredns, readOnly: true }]",
            "serviceAccountName: dns, volumes: [{ name: config, configMap: { name: dns } }, { name: "
                + $"program, hostPath: {{ path: '{CoreDns.Program}' }} }}]"
        );
        return WaitForAddress(shop, "dns");
    }

    // ClusterApi runs commands in the container "consul", and reads its log.
    private static void CreatePod(TestNamespace shop, string name, string image, string container, string spec = "") =>
        shop.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: {{name}}, labels: { app: {{name}} } }
            spec: { containers: [{ name: consul, image: "{{image}}", imagePullPolicy: IfNotPresent, {{container}} }],
                    terminationGracePeriodSeconds: 0, {{spec}} }
            """
        );

    private static string WaitForAddress(TestNamespace owner, string pod)
    {
        Wait.Until(
            () => owner.Api.Get("pods", pod).At("status.phase").ToString() == "Running",
            $"{pod} does not start"
        );
        return owner.Api.Get("pods", pod).At("status.podIP").ToString();
    }

    private static void WaitForName(TestNamespace shop, string name) =>
        Wait.Until(
            () => shop.Api.Run("viewer", "sh", "-c", "getent ahosts \"$0\" || true", name).Length > 0,
            () => shop.Api.Log("dns")
        );
}
