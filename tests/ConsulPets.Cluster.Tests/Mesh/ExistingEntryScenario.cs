namespace ConsulPets.Cluster.Tests;

/// <summary>
/// An idle Pod stands for the injector, and the test writes its status. The scenario runs alone, because HashiCorp's
/// chart cannot be installed beside its CustomResourceDefinition.
/// </summary>
public sealed class ExistingEntryScenario
{
    private const string Definition = "serviceintentions.consul.hashicorp.com";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Advice_to_delete_an_entry_names_the_intention_of_another_caller(ClusterKind cluster)
    {
        const string Entry =
            """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"edge","Action":"allow"}]}""";
        using var ns = new TestNamespace(cluster, "entry");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        shell.Ok($"New-ConsulPetSet consul @kube -Namespace {ns.Name} -Image $image -Replicas 1 -Wait");
        ns.Api.PutConsul("consul-0", "config", Entry);
        var kubectl = new Kubectl(ns);
        string definition = CustomResources.CreateDefinition("consul.hashicorp.com", "v1alpha1", "ServiceIntentions");
        kubectl.Run("create -f -", definition.Replace("intentionss", "intentions", StringComparison.Ordinal));
        try
        {
            kubectl.Run($"wait crd {Definition} --for=condition=Established --timeout 5m");
            kubectl.Run("create -f -", CreateObjects(ns));
            kubectl.Run("wait pod injector --for=condition=Ready --timeout 5m");

            string check = $"Test-ConsulPetSet consul @kube -Namespace {ns.Name} -Deep | Where-Object Name -eq Mesh";

            Assert.Matches("loses the intentions from edge.*first copy.*Then delete", shell.One(check).Text("Detail"));
        }
        finally
        {
            kubectl.Run($"delete crd {Definition}");
        }
    }

    private static string CreateObjects(TestNamespace ns) =>
        $$"""
            apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: { name: db }
            spec: { destination: { name: db }, sources: [{ name: web, action: allow }] }
            status: { conditions: [{ type: Synced, status: "False", reason: ExternallyManagedConfigError }] }
            ---
            apiVersion: v1
            kind: Pod
            metadata: { name: injector, labels: { chart: consul-helm, component: connect-injector } }
            spec:
              terminationGracePeriodSeconds: 0
              containers:
                - name: sidecar-injector
                  image: "{{ns.Cluster.ConsulImage}}"
                  command: [sleep, "600"]
                  env: [{ name: CONSUL_ADDRESSES, value: consul.{{ns.Name}}.svc }]
            """;
}
