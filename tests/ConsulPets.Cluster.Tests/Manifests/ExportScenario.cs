using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class ExportScenario
{
    [Scenario(ClusterKind.Real, NeedsKubectl = true)]
    public void Exported_set_is_the_same_when_kubectl_applies_it_to_another_namespace(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "exported");
        using var elsewhere = new TestNamespace(cluster, "applied");
        using Shell shell = ns.OperatorShell();
        using Shell copy = elsewhere.OperatorShell();
        var kubectl = new Kubectl(elsewhere);

        // A complete export of a secured set would write its secrets into the test's files. EveryCmdletScenario exports
        // one.
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap(
            "consul",
            $"{ShortTimers} -Label @{{ team = 'a' }} -Resources @{{ requests = @{{ cpu = '50m' }} }}"
        );
        shell.None("Compare-ConsulPetSet consul @kube");

        string file = Path.Combine(ns.Folder, "consul.yaml");
        shell.Set("file", file);
        copy.Set("file", file);
        Assert.Empty(shell.Ok("Export-ConsulPetSet consul $file @kube -IncludeSecret").Warnings);
        string text = File.ReadAllText(file);
        Assert.DoesNotContain(ns.Name, text, StringComparison.Ordinal);
        Assert.Equal(text, shell.One("Export-ConsulPetSet consul @kube -IncludeSecret").ToString());

        kubectl.Run($"apply -f {file}");
        Assert.Equal("Healthy", copy.WaitUntilStable().Text("Status"));
        copy.None("Compare-ConsulPetSet consul $file @kube");
        Assert.Equal(text, copy.One("Export-ConsulPetSet consul @kube -IncludeSecret").ToString());
        AssertSameSpecifications(ns, elsewhere);

        // They are two clusters: each knows only its own servers.
        string[] NodeIds(Shell from) =>
            [.. from.Ok("Get-ConsulMember -PetSet consul @kube").Output.Select(static member => member.Text("NodeId"))];
        Assert.Equal(3, NodeIds(copy).Length);
        Assert.Empty(NodeIds(copy).Intersect(NodeIds(shell)));

        // Changes by hand, by a command, and in Consul are reported.
        kubectl.Run("patch service consul --type merge -p {\"spec\":{\"publishNotReadyAddresses\":false}}");
        copy.Ok("Set-ConsulAutopilot consul @kube -MinQuorum 3");
        copy.Ok("Resize-ConsulPetSet consul 1 @kube");
        (string, string, string, string)[] differences =
        [
            .. copy.Ok("Compare-ConsulPetSet consul $file @kube")
                .Output.Select(static found =>
                    (found.Text("Kind"), found.Text("Path"), found.Text("Live"), found.Text("Desired"))
                ),
        ];
        Assert.Contains(("Service", "spec.publishNotReadyAddresses", string.Empty, "true"), differences);
        Assert.Contains(("StatefulSet", "spec.replicas", "1", "3"), differences);
        Assert.Equal("spec.publishNotReadyAddresses", copy.One("Compare-ConsulPetSet consul @kube").Text("Path"));
    }

    // The API server stores both sets in the same way. Only the addresses of Services differ.
    private static void AssertSameSpecifications(TestNamespace first, TestNamespace second)
    {
        foreach (
            (string resource, string part) in ((string, string)[])
                [
                    ("statefulsets", "spec"),
                    ("configmaps", "data"),
                    ("poddisruptionbudgets", "spec"),
                    ("services", "spec"),
                ]
        )
        {
            foreach (
                string name in first
                    .Api.Names(resource)
                    .Where(static name => name.StartsWith("consul", StringComparison.Ordinal))
            )
            {
                JsonElement copy = second.Api.Get(resource, name).GetProperty(part);
                Assert.All(first.Api.Get(resource, name).GetProperty(part).EnumerateObject(), field =>
                    Assert.True(
                        field.Name.StartsWith("clusterIP", StringComparison.Ordinal)
                            || JsonElement.DeepEquals(field.Value, copy.GetProperty(field.Name)),
                        $"{resource}/{name} {field}"
                    )
                );
            }
        }
    }
}
