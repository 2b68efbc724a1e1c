using System.IO.Compression;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>Get-ConsulDiagnostic, and its page in the file of Save-ConsulDiagnostic.</summary>
public sealed class PageScenario
{
    private const string Values = """
        anything: sesame-value
        server:
          replicas: 1
          extraEnvironmentVars: { DB_HOST: sesame-helm-variable }
          extraConfig: '{ "node_meta": { "name": "sesame-setting" }, "ports": { "http": -1 } }'
        """;

    // It prints its secrets, and so does its probe, whose output Kubernetes puts into an Event.
    private const string Application = """
        name: shop
        image: busybox:latest
        imagePullPolicy: IfNotPresent
        env: [{ name: SHOP_MODE, value: sesame-variable }]
        command: [sh, -c, 'echo ERROR $SHOP_MODE ses""ame-log; sleep 600', sesame-argument]
        readinessProbe: { periodSeconds: 1, exec: { command: [sh, -c, 'echo ses""ame-probe; exit 1'] } }
        """;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Invented_secrets_reach_neither_the_page_nor_the_file(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "page-secrets");
        using Shell operatorShell = ns.OperatorShell();
        using Shell readerShell = ns.ReaderShell();
        string image = ns.Cluster.ConsulImage;
        File.WriteAllText($"{ns.Folder}/values.yaml", Values);
        new Helm(ns, Helm.Programs[0]).Run(
            $"install consul {HelmRelease.Chart} --values {ns.Folder}/values.yaml "
                + $"--set global.image={image},global.imageK8S={image}"
        );
        operatorShell.Ok("Wait-ConsulPetSet consul-server @kube -For Leader -TimeoutSeconds 300");
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: shop
              annotations: { note: sesame-annotation, consul.hashicorp.com/service-meta-a: sesame-meta }
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: agent
                  image: "{{image}}"
                  command: [consul, agent, -retry-join=consul-server, -data-dir=/tmp/data, -config-format=sesame-option]
                - {{Application.ReplaceLineEndings("\n      ")}}
            """
        );
        Wait.Until(
            () => HasEvent(ns, "sesame-probe") && HasEvent(ns, "failed container agent"),
            "the Pod does not fail"
        );

        string page = SaveAndAssertNoSecret(ns, operatorShell, "operator");
        string pageOfReader = SaveAndAssertNoSecret(ns, readerShell, "reader");

        Assert.Matches(@"anything=\[hidden\]", page);
        Assert.Matches("server.extraConfig.ports.http=-1", page);
        string unreadParts = pageOfReader.Split("## Not read")[1];
        Assert.True(unreadParts.Contains("Helm release", StringComparison.Ordinal), unreadParts);
        Assert.All([page, pageOfReader], static text =>
        {
            Assert.Matches("shop variables: SHOP_MODE", text);
            Assert.Matches(@"Client Addr: .*HTTP: 8500", text);
            Assert.Matches(@"Pod shop, container agent\n.*-config-format", text);
            Assert.Matches("Unhealthy: Readiness probe failed", text);
        });
        Assert.Matches(
            "-config-format",
            File.ReadAllText($"{ns.Folder}/reader/components/{ns.Name}/pod-shop/shop/agent.log")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Page_lists_each_instance_of_a_small_service_with_its_origin_and_an_unused_claim(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "page-instances");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        new Kubectl(ns).Run($"run shop --image={TestCluster.MissingImage} --labels=app=shop");
        ns.Api.Create(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: old }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """
        );
        shell.Ok(
            """
            $instance = @{ Node = 'vm'; Address = '192.0.2.1'; Service = @{ Service = 'shop'; Port = 80 } }
            Invoke-ConsulApi catalog/register consul @kube -Method Put -Body $instance
            $instance.Node = 'k8s-sync'
            $instance.Service += @{ Address = '192.0.2.2'; Meta = @{ 'external-k8s-ns' = 'staging' } }
            Invoke-ConsulApi catalog/register consul @kube -Method Put -Body $instance
            """
        );

        string page = $"{shell.One("Get-ConsulDiagnostic consul @kube -Pod shop")}";

        Assert.Matches("shop at 192.0.2.1:80, passing, registered through the API on the node vm", page);
        Assert.Matches("192.0.2.2:80, passing, registered by catalog sync from the namespace staging", page);
        Assert.Matches("No Pod uses the claim old", page);
        Assert.DoesNotMatch("No Pod uses the claim data", page);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Reader_gets_the_facts_of_servers_that_never_start_also_in_a_Deployment(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "page-stopped");
        using Shell reader = ns.ReaderShell();
        Create(
            "StatefulSet",
            "servers",
            ns.Cluster.ConsulImage,
            "[consul, agent, -server, -bind=192.0.2.1, -data-dir=/tmp/a]"
        );
        Create("Deployment", "consul", TestCluster.MissingImage, "[consul, agent, -dev]");
        Wait.Until(() => HasEvent(ns, "Back-off restarting") && HasEvent(ns, "Failed to pull"), "the Pods do not fail");

        string servers = $"{reader.One("Get-ConsulDiagnostic servers @kube")}";
        string deployment = $"{reader.One("Get-ConsulDiagnostic consul @kube")}";

        Assert.Matches("consul options: -server -bind=192.0.2.1", servers);
        Assert.Matches("Distinct errors in logs(\n.*)*cannot assign requested address", servers);
        Assert.Matches(@"Deployment consul: consul-\S+ \(node-\d", deployment);
        Assert.Matches("Warning Events(\n.*)*Failed to pull image", deployment);
        Assert.Equal("PetSetNotFound", reader.Run("Get-ConsulDiagnostic other @kube").ErrorId);

        void Create(string kind, string name, string image, string command) =>
            new Kubectl(ns).Run(
                "create -f -",
                $$"""
                apiVersion: apps/v1
                kind: {{kind}}
                metadata: { name: {{name}} }
                spec:
                  selector: { matchLabels: { app: {{name}} } }
                  template:
                    metadata: { labels: { app: {{name}} } }
                    spec: { containers: [{ name: consul, image: "{{image}}", command: {{command}} }] }
                """
            );
    }

    private static bool HasEvent(TestNamespace ns, string text) =>
        ns.Api.List("events").Any(item => $"{item}".Contains(text, StringComparison.Ordinal));

    private static string SaveAndAssertNoSecret(TestNamespace ns, Shell shell, string name)
    {
        string folder = $"{ns.Folder}/{name}";
        string page = $"{shell.One("Get-ConsulDiagnostic consul-server @kube -Pod shop")}";
        shell.One($"Save-ConsulDiagnostic consul-server '{folder}.zip' @kube");
        ZipFile.ExtractToDirectory($"{folder}.zip", folder);

        Assert.DoesNotMatch("ses\\W*ame", page);
        Assert.StartsWith("# Consul in", File.ReadAllText($"{folder}/summary.md"), StringComparison.Ordinal);
        Assert.All(Directory.GetFiles(folder, "*", SearchOption.AllDirectories), static file =>
            Assert.DoesNotMatch("ses\\W*ame", File.ReadAllText(file))
        );
        return page;
    }
}
