using System.Management.Automation;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The advice leads to servers with volumes if the first attempt has none, or is not a pet set.</summary>
public sealed class FirstServersScenario(ITestOutputHelper output)
{
    // hashicorp/consul-k8s#1660
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_whose_StorageClass_gives_no_volume_gets_another_one(ClusterKind cluster)
    {
        const string Create = "New-ConsulPetSet consul -Image $image -Replicas 1";
        using var ns = new TestNamespace(cluster, "no-driver");
        using Shell shell = ns.OperatorShell();
        var steps = new FindingSteps(ns, shell, output);
        var kubectl = new Kubectl(ns);
        kubectl.Run(
            "create -f -",
            $$"""
            { "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": { "name": "{{ns.Name}}" },
              "provisioner": "disk.csi.invalid", "volumeBindingMode": "WaitForFirstConsumer" }
            """
        );
        try
        {
            steps.Run($"{Create} -StorageClass {ns.Name}");

            steps.WaitForFirst("Test-ConsulPetSet consul", "^Pods: Failed: .*disk.csi.invalid.*-PurgeVolumes");
            ErrorRecord refusal = Assert.Single(shell.Run($"{Create} -StorageClass standard @kube").Errors);

            Assert.StartsWith("PetSetExists", refusal.FullyQualifiedErrorId, StringComparison.Ordinal);
            shell.Paste(Regex.Match(refusal.ErrorDetails.RecommendedAction, "run: (.*)").Groups[1].Value);
            steps.Run($"{Create} -StorageClass standard -Wait");
            steps.WaitForCure("Test-ConsulPetSet consul");
        }
        finally
        {
            kubectl.Run($"delete storageclass {ns.Name}");
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Data_of_a_Deployment_moves_into_a_pet_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "deployment");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        var kubectl = new Kubectl(ns);
        kubectl.Run("create -f -", CreateDeployment(ns.Cluster.ConsulImage));
        kubectl.Run("rollout status deployment consul");
        kubectl.Run("exec deployment/consul -- consul kv put story saved");
        Assert.All(["Test-ConsulPetSet consul", "Test-ConsulService web"], command =>
            Assert.Contains(
                "replace-set.md",
                Assert.Single(shell.Run($"{command} @kube -Namespace {ns.Name}").Errors).ErrorDetails.RecommendedAction,
                StringComparison.Ordinal
            )
        );

        string defaults = $$"""
            Copy-Item '{{ns.Cluster.AdminKubeConfig}}' ($env:KUBECONFIG = "$PWD/admin.kubeconfig")
            kubectl config set-context --current --namespace {{ns.Name}}
            $PSDefaultParameterValues['New-ConsulPetSet:Image'] = '{{ns.Cluster.ConsulImage}}'
            """;
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("replace-set.md");
        string move = blocks["move deployment"];
        output.WriteLine(UserScript.Run(ns, string.Join('\n', defaults, blocks["create pets"], move)));
        string again = UserScript.Run(ns, $"try {{ {move} }} catch {{ $_.Exception.Message }}");
        Assert.Contains("move.snap exists", again, StringComparison.Ordinal);

        Wait.Until(() => ns.Api.Names("pods").Length == 3, "the old server does not stop");
        Assert.Equal("saved", kubectl.Run("exec consul-pets-0 -- consul kv get -http-addr=consul:8500 story"));
    }

    private static string CreateDeployment(string image) =>
        $$"""
            apiVersion: v1
            kind: Service
            metadata: { name: consul }
            spec: { selector: { app: consul }, ports: [{ port: 8500 }] }
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: consul }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: { name: consul }
            spec:
              selector: { matchLabels: { app: consul } }
              template:
                metadata: { labels: { app: consul } }
                spec:
                  volumes: [{ name: data, persistentVolumeClaim: { claimName: consul } }]
                  containers:
                    - name: consul
                      image: "{{image}}"
                      args: [agent, -server, -bootstrap-expect=1, -client=0.0.0.0, -hcl=disable_update_check=true]
                      readinessProbe: { httpGet: { path: /v1/catalog/nodes, port: 8500 }, periodSeconds: 2 }
                      volumeMounts: [{ name: data, mountPath: /consul/data }]
            """;
}
