using System.Management.Automation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>HashiCorp's own chart. Each test follows the first finding until the mesh works.</summary>
public sealed class ChartFaultScenario(ITestOutputHelper output)
{
    private const string TestSet = "Test-ConsulPetSet consul-server";
    private const string TestDeep = $"{TestSet} -Deep";
    private const string Acls = "--set=global.acls.manageSystemACLs=true";
    private const string Clients = "--set=client.enabled=true";
    private const string NoTransparentProxy = "--set=connectInject.transparentProxy.defaultEnabled=false";

    // hashicorp/consul-k8s#1295
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Stuck_ACL_Job_comes_before_the_parts_that_wait_for_it(ClusterKind cluster)
    {
        const string Cause =
            "The Job .*acl-init .*connect-injector.*terminating-gateway.*consul-auth-method. not found";
        using var ns = new TestNamespace(cluster, "acl-job");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        chart.StartReleaseWithout(
            "auth-method-secret.yaml",
            "--no-hooks",
            Acls,
            "--set=terminatingGateways.enabled=true"
        );

        PSObject finding = steps.WaitForFirst(TestSet, $"^Components: Warning: {Cause}");
        steps.WaitForFirst(TestDeep, $"^Components: Failed: {Cause}");
        Assert.StartsWith("Get-ConsulDiagnostic consul-server", finding.Text("Fix"), StringComparison.Ordinal);

        new Kubectl(ns).Run("delete job consul-server-acl-init");
        chart.Upgrade();
        steps.WaitForCure(TestDeep);
    }

    // hashicorp/consul-k8s#2071
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Killed_injector_names_its_limit_and_its_value(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killed");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        chart.InstallRelease();
        chart.Upgrade(
            "--no-hooks",
            "--set=connectInject.resources.limits.memory=14Mi,connectInject.resources.requests.memory=14Mi"
        );

        steps.WaitForFirst(TestSet, "^Components: Warning: .*limit of 14Mi.*'connectInject.resources.limits.memory'");

        chart.Upgrade("--set=connectInject.resources.limits.memory=300Mi");
        steps.WaitForCure(TestDeep);
    }

    // hashicorp/consul-k8s#269
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Missing_sidecar_has_one_reason(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "webhook");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        var kubectl = new Kubectl(ns);
        chart.InstallRelease(NoTransparentProxy, "--set=connectInject.failurePolicy=Ignore");
        SetTargetPort(8099);
        kubectl.Run("delete pod -l component=connect-injector");
        kubectl.Run("rollout status deployment");
        chart.StartApplications();

        steps.WaitForFirst("Test-ConsulService web", "^Pod: Failed: .*So the API server cannot call the injector");
        steps.WaitForFirst(TestDeep, "^Components: Failed: .*So the API server cannot call the injector");

        SetTargetPort(8080);
        chart.Upgrade("--force-conflicts", $"--set=connectInject.k8sDenyNamespaces={{{chart.Apps}}}");
        kubectl.Run("rollout status deployment");
        steps.WaitForFirst("Test-ConsulService web", "^Pod: Failed: .*'connectInject.k8sDenyNamespaces'.*replace");

        chart.Upgrade("--set=connectInject.k8sDenyNamespaces={other}");
        kubectl.Run("rollout status deployment");
        chart.ReplaceWeb();
        steps.WaitForCure("Test-ConsulService web");

        void SetTargetPort(int port) =>
            kubectl.Run(
                "patch service consul-connect-injector --field-manager=helm --type=json -p "
                    + $$"""[{"op":"add","path":"/spec/ports/0/targetPort","value":{{port}}}]"""
            );
    }

    // hashicorp/consul-k8s#764
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Pod_with_two_Services_needs_the_label_and_a_replacement(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "two-services");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        chart.InstallRelease(NoTransparentProxy);

        // The Pod waits for a ConfigMap, because it would start if it saw only the first of the two registrations.
        chart.StartApplications(
            """
            apiVersion: v1
            kind: Service
            metadata: { name: shop }
            spec: { selector: { app: shop }, ports: [{ port: 8080 }] }
            ---
            apiVersion: v1
            kind: Service
            metadata: { name: shop-headless }
            spec: { clusterIP: None, selector: { app: shop }, ports: [{ port: 8080 }] }
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: { name: shop }
            spec:
              selector: { matchLabels: { app: shop } }
              template:
                metadata:
                  labels: { app: shop }
                  annotations: { consul.hashicorp.com/connect-inject: "true" }
                spec:
                  terminationGracePeriodSeconds: 5
                  initContainers:
                    - name: wait
                      image: busybox:latest
                      imagePullPolicy: IfNotPresent
                      command: ["true"]
                      envFrom: [{ configMapRef: { name: start } }]
                  containers:
                    - name: shop
                      image: busybox:latest
                      imagePullPolicy: IfNotPresent
                      command: [httpd, -f, -p, "8080", -h, /tmp]
                      ports: [{ containerPort: 8080 }]
            """
        );
        Wait.Until(() => steps.Run("Get-ConsulService shop*").Count == 2, "the injector does not register both names");
        chart.KubectlInApps("create configmap start");

        steps.WaitForFirst("Test-ConsulService shop", "^Pod: Failed: .*service-ignore=true.*then replace the Pod");
        chart.KubectlInApps("label service shop-headless consul.hashicorp.com/service-ignore=true");
        steps.WaitForFirst("Test-ConsulService shop", "^Pod: Failed: .*shop, shop-headless.*Replace the Pod");

        chart.KubectlInApps("delete pod -l app=shop");
        steps.WaitForCure("Test-ConsulService shop");
    }

    // hashicorp/consul-api-gateway#532
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Resource_that_meets_an_entry_syncs_and_keeps_all_intentions(ClusterKind cluster)
    {
        const string Entry =
            """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"edge","Action":"allow"}]}""";
        using var ns = new TestNamespace(cluster, "entry");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        chart.InstallRelease(NoTransparentProxy, Acls);
        steps.Run($"Invoke-ConsulApi config consul-server -Method Put -Body '{Entry}'");
        chart.StartApplications(
            """
            apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: { name: api }
            spec: { destination: { name: api }, sources: [{ name: web, action: allow }] }
            """
        );

        steps.WaitForFirst("Test-ConsulService api -From web", "^Intention: Failed: .*not synced.*'Mesh'");
        steps.WaitForFirst(TestDeep, "^Mesh: Warning: .*loses the intentions from edge.*first copy.*Then delete");

        chart.KubectlInApps(
            """patch serviceintentions api --type=json -p [{"op":"add","path":"/spec/sources/-","value":"""
                + """{"name":"edge","action":"allow"}}]"""
        );
        steps.Run("Invoke-ConsulApi config/service-intentions/api consul-server -Method Delete");
        steps.WaitForCure("Test-ConsulService api -From web");
        Assert.Equal(
            "True",
            steps.Run("Invoke-ConsulApi 'connect/intentions/check?source=edge&destination=api'")[0].Text("Allowed")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Intention_that_the_injector_cannot_apply_is_named(ClusterKind cluster)
    {
        const string Role = "clusterrole consul-connect-injector";
        using var ns = new TestNamespace(cluster, "unapplied");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        var kubectl = new Kubectl(ns);
        chart.InstallRelease(NoTransparentProxy);
        JsonNode role = JsonNode.Parse(kubectl.Run($"get {Role} -o json"))!;
        foreach (JsonNode? rule in role["rules"]!.AsArray())
        {
            rule!["resources"]?.AsArray().RemoveAll(static name => $"{name}".Split('/')[0] == "serviceintentions");
        }

        role["rules"]!
            .AsArray()
            .Add(
                JsonNode.Parse(
                    """{"apiGroups":["consul.hashicorp.com"],"resources":["serviceintentions"],"""
                        + """ "verbs":["list","watch"]}"""
                )
            );
        kubectl.Run("replace --field-manager=helm -f -", role.ToJsonString());
        chart.StartApplications(
            """
            apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: { name: api }
            spec: { destination: { name: api }, sources: [{ name: web, action: deny }] }
            """
        );

        steps.WaitForFirst(TestDeep, "^Mesh: Warning: .*'Synced' of the ServiceIntentions .*/api.*do not apply");

        chart.Upgrade("--force-conflicts");
        kubectl.Run("delete pod -l component=connect-injector");
        steps.WaitForCure("Test-ConsulService api");
    }

    // hashicorp/consul-k8s#4238
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Ready_catalog_sync_that_lacks_a_permission_is_named(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "sync");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        var kubectl = new Kubectl(ns);
        chart.InstallRelease("--set=connectInject.enabled=false", CatalogSync(chart));

        string role = kubectl.Run("get clusterrole consul-sync-catalog -o json");
        kubectl.Run("replace -f -", role.Replace("endpointslices", "endpoints", StringComparison.Ordinal));
        kubectl.Run("delete pod -l component=sync-catalog");

        steps.WaitForFirst(TestSet, "^Components: Warning: .*sync-catalog is ready, but keeps failing.*endpointslices");
    }

    // hashicorp/consul-k8s#4052
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Auth_method_with_the_wrong_CA_is_not_blamed_on_the_client(ClusterKind cluster)
    {
        const string Method = "acl/auth-method/consul-k8s-component-auth-method consul-server";
        using var ns = new TestNamespace(cluster, "wrong-ca");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        var kubectl = new Kubectl(ns);
        chart.InstallRelease(Acls, Clients);
        kubectl.Run("rollout status daemonset");
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=unrelated", key, HashAlgorithmName.SHA256);
        using X509Certificate2 ca = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        chart.Shell.Set("ca", ca.ExportCertificatePem());

        chart.Shell.Ok(
            $"$method = Invoke-ConsulApi {Method}; $method.Config.CACert = $ca; "
                + $"Invoke-ConsulApi {Method} -Method Put -Body $method"
        );
        kubectl.Run("delete pod -l component=client");

        const string Cause = "^Serving: Warning: .*The server rejects the certificate of an address that it calls";
        IReadOnlyList<PSObject> checks = steps.WaitFor(TestSet, static results =>
            results.Any(static check => Regex.IsMatch($"{check}", Cause))
        );
        Assert.DoesNotMatch("Give (it|the client) the", string.Join('\n', checks));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Readiness_gate_that_is_never_satisfied_is_named(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "gate");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        chart.InstallRelease();

        new Kubectl(ns).Run(
            "patch deployment consul-connect-injector -p "
                + """{"spec":{"template":{"spec":{"readinessGates":[{"conditionType":"example.com/lb"}]}}}}"""
        );

        steps.WaitForFirst(TestSet, "^Components: Warning: .*1 of 2 Pods working.*readiness gate 'example.com/lb'");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public async Task Upgrade_and_drain_raise_no_alarm(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "calm");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);
        var kubectl = new Kubectl(ns);
        chart.InstallRelease(
            NoTransparentProxy,
            Acls,
            Clients,
            CatalogSync(chart),
            "--set=server.replicas=3,connectInject.disruptionBudget.enabled=false"
        );

        // The chart's ACL Job gives no token to a server that starts late. An upgrade runs it again.
        kubectl.Run("rollout status statefulset");
        chart.Upgrade();
        chart.StartApplications();
        steps.WaitForCure(TestDeep);

        Task maintenance = Task.Run(UpgradeAndDrain);
        var alarms = new List<string>();
        try
        {
            while (!maintenance.IsCompleted)
            {
                IEnumerable<PSObject> checks = steps
                    .Run(TestDeep)
                    .Where(static check => check.Text("Name") is "Components" or "Mesh" or "MeshCA");
                foreach (PSObject check in checks)
                {
                    output.WriteLine($"{DateTime.UtcNow:T} {check}");
                    alarms.AddRange(check.Text("Result") is "Passed" or "Skipped" ? [] : [$"{check}"]);
                }
            }
        }
        finally
        {
            await maintenance;
        }

        Assert.Empty(alarms);

        void UpgradeAndDrain()
        {
            chart.Upgrade("--set=global.logLevel=warn", "--wait");
            foreach (string node in kubectl.Run("get nodes -o name").Split('\n'))
            {
                try
                {
                    kubectl.Run(
                        $"drain {node} --ignore-daemonsets --delete-emptydir-data --pod-selector=release=consul"
                    );
                }
                finally
                {
                    kubectl.Run($"uncordon {node}");
                }

                kubectl.Run("rollout status statefulset");
            }
        }
    }

    private static string CatalogSync(ChartMesh chart) =>
        $"--set=syncCatalog.enabled=true,syncCatalog.toK8S=false,syncCatalog.k8sAllowNamespaces={{{chart.Apps}}}";
}
