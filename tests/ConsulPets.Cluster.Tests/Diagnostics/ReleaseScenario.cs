using System.Diagnostics;
using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>Helm releases that have failed, that wait for a hook, or whose Helm was killed.</summary>
public sealed class ReleaseScenario
{
    private const string Findings = "Test-ConsulPetSet consul-server @kube | Where-Object Name -in Release, Source";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Hook_that_no_node_accepts_is_named_before_the_servers_exist(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "hook");
        using Shell shell = ns.OperatorShell();
        using Shell reader = ns.ReaderShell();
        string chart = CreateChart(ns, Hook("nodeSelector: { pool: none }"));

        Assert.Throws<InvalidOperationException>(() => Upgrade(ns, chart, "--timeout=5s"));

        Assert.All([shell, reader], static user =>
        {
            ShellResult result = user.Run("Test-ConsulPetSet @kube");
            Assert.Equal("PetSetNotFound", result.ErrorId);
            Assert.Matches("consul-tls-init has not completed.*no node accepts it", $"{result.Errors.Single()}");
            Assert.Matches("placement: pool=none", ReadPage(user));
        });
        Assert.Matches("revision 1 is failed.*pre-install(.*\n)*.*1 StatefulSet: does not exist", ReadPage(shell));
        Assert.Equal("PetSetNotFound", shell.Run("Get-ConsulDiagnostic other @kube").ErrorId);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Hook_whose_Pod_is_rejected_is_named(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "hook");
        using Shell shell = ns.OperatorShell();
        string chart = CreateChart(ns, Hook("serviceAccountName: missing"));

        Assert.Throws<InvalidOperationException>(() => Upgrade(ns, chart, "--timeout=5s"));

        Assert.Matches("cannot create a Pod.*missing", $"{shell.Run("Test-ConsulPetSet @kube").Errors.Single()}");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Failed_upgrade_comes_first_without_its_secret_and_is_not_called_drift(ClusterKind cluster)
    {
        const string InvalidService = """
            {{- with .Values.password }}
            apiVersion: v1
            kind: Service
            metadata: { name: broken }
            spec: { ports: [{ port: 80 }], externalIPs: [{{ . }}] }
            {{- end }}
            """;
        using var ns = new TestNamespace(cluster, "failed");
        using Shell shell = ns.OperatorShell();
        using Shell reader = ns.ReaderShell();
        string chart = CreateChart(ns, InvalidService);
        Install(ns, shell, chart);

        // Helm 4 applies all other objects after an error.
        Assert.Throws<InvalidOperationException>(() =>
            Upgrade(
                ns,
                chart,
                $"--set=password=open-sesame,server.updatePartition=99,global.image={ns.Cluster.ConsulImage}-b"
            )
        );
        ns.Api.Delete("services", "consul-dns");
        new Kubectl(ns).Run("""patch service consul-ui --patch {"spec":{"selector":{"component":"typo"}}}""");

        IReadOnlyList<PSObject> findings = shell.Ok(Findings).Output;
        string page = ReadPage(shell);
        Assert.Matches("^Release: Warning: Revision 2 .* has failed.*externalIPs", $"{findings[0]}");
        Assert.Equal("Passed", findings[1].Text("Result"));
        Assert.DoesNotContain("sesame", $"{findings[0]} {page}", StringComparison.Ordinal);
        Assert.Matches("Service .*consul-dns.*: does not exist", page);
        Assert.Matches("Service consul-ui: differs .* spec.selector.component; last written by kubectl-patch", page);
        Assert.Matches(@"recursors=\[\]", page);
        Assert.Contains(
            "Release: Skipped",
            $"{reader.One($"{Findings} | Where-Object Name -eq Release")}",
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Revision_of_a_killed_Helm_is_stuck_and_the_advice_allows_the_next_upgrade(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killed");
        using Shell shell = ns.OperatorShell();
        string chart = CreateChart(ns, Hook(string.Empty, "post-upgrade", "[sleep, '10']"));
        Install(ns, shell, chart);
        string[] location = ["--kubeconfig", ns.Cluster.AdminKubeConfig, "--namespace", ns.Name];

        using (var helm = Process.Start(Helm.Programs[0], [.. location, "upgrade", "consul", chart, "--reuse-values"]))
        {
            Wait.Until(() => ns.Api.Names("jobs") is not [] || helm.HasExited, "Helm does not start its hook");
            helm.Kill();
        }

        shell.WaitForCheck("Release", "Skipped", HelmRelease.Set);
        new Kubectl(ns).Run("wait job --all --for=condition=complete --timeout=120s");
        shell.Host.Clock = new LaterClock();

        string detail = shell.WaitForCheck("Release", "Warning", HelmRelease.Set).Text("Detail");
        ns.Api.Delete("secrets", detail.Split("the Secret '")[1].Split('\'')[0]);
        Upgrade(ns, chart, "--no-hooks");
        shell.WaitForCheck("Release", "Passed", HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Stopped_injector_is_a_warning_unless_its_manifest_stops_it_and_rejected_Pods_are_on_the_page(
        ClusterKind cluster
    )
    {
        const string Injector = """
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: consul-connect-injector
              labels: &labels { app: consul, release: consul, component: connect-injector }
            spec:
              replicas: {{ .Values.injectors }}
              selector: { matchLabels: *labels }
              template:
                metadata: { labels: *labels }
                spec: { containers: [{ name: injector, image: missing }] }
            """;
        using var ns = new TestNamespace(cluster, "stopped");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        string components = $"Test-ConsulPetSet consul-server @kube -ns {ns.Name} | Where-Object Name -eq Components";
        var kubectl = new Kubectl(ns);
        string chart = CreateChart(ns, Injector);
        Upgrade(ns, chart, "--set=injectors=0");
        shell.Ok($"Wait-ConsulPetSet consul-server @kube -ns {ns.Name}");
        Assert.Matches("Skipped: .*as their manifests specify", $"{shell.One(components)}");

        Upgrade(ns, chart, "--set=injectors=1");
        kubectl.Run("scale deployment consul-connect-injector --replicas=0");
        Assert.Matches("Warning: .*scaled to zero", $"{shell.One(components)}");

        new HelmRelease(ns, isSecured: false).AddFailingWebhook("connect.consul.hashicorp.com", exemptApp: "consul");
        Wait.Until(
            () =>
            {
                kubectl.Run($"create deployment web-{Guid.NewGuid():N} --image=missing");
                return kubectl.Run("get events --field-selector reason=FailedCreate -o name").Length > 0;
            },
            "the webhook rejects no Pod"
        );
        string page = $"{shell.One($"Get-ConsulDiagnostic consul-server @kube -ns {ns.Name}")}";
        Assert.Matches("ReplicaSet web-.*FailedCreate.*connect.consul.hashicorp.com", page);
    }

    private static string Hook(string podField, string hookEvent = "pre-install", string command = "['true']") =>
        $$"""
            apiVersion: batch/v1
            kind: Job
            metadata:
              name: consul-tls-init
              labels: &labels { app: consul, chart: consul-helm, release: consul, component: tls-init }
              annotations: { helm.sh/hook: {{hookEvent}} }
            spec:
              template:
                metadata: { labels: *labels }
                spec:
                  restartPolicy: Never
                  containers:
                    - { name: init, image: "busybox:latest", imagePullPolicy: IfNotPresent, command: {{command}} }
                  {{podField}}
            """;

    private static string CreateChart(TestNamespace ns, string template)
    {
        string chart = Path.Combine(ns.Folder, "chart");
        AdminProgram.Start("cp", ["--recursive", HelmRelease.Chart, chart]);
        File.WriteAllText(Path.Combine(chart, "templates", "extra.yaml"), template);
        return chart;
    }

    private static void Install(TestNamespace ns, Shell shell, string chart)
    {
        Upgrade(ns, chart);
        shell.Ok("Wait-ConsulPetSet consul-server @kube -TimeoutSeconds 300");
    }

    private static void Upgrade(TestNamespace ns, string chart, params string[] options)
    {
        string image = ns.Cluster.ConsulImage;
        string values = $"--set=server.replicas=1,global.image={image},global.imageK8S={image}";
        new Helm(ns, Helm.Programs[0]).Run(["upgrade", "--install", "consul", chart, values, .. options]);
    }

    private static string ReadPage(Shell shell) => $"{shell.One("Get-ConsulDiagnostic consul-server @kube")}";

    private sealed class LaterClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(5);
    }
}
