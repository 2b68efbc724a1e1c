namespace ConsulPets.Cluster.Tests;

public sealed class AdministratorScenario
{
    /// <summary>The administrator's kubeconfig has a client certificate.</summary>
    [Scenario(ClusterKind.Real)]
    public void Administrator_manages_sets_in_all_namespaces(ClusterKind cluster)
    {
        using var one = new TestNamespace(cluster, "one");
        using var two = new TestNamespace(cluster, "two");
        using Shell shell = one.Shell();
        using Shell admin = one.NewShell(one.Cluster.AdminKubeConfig);
        shell.Ok("New-ConsulPetSet alpha @kube -Image $image -Ephemeral -Replicas 1");
        admin.Ok($"New-ConsulPetSet beta @kube -Namespace {two.Name} -Image $image -Ephemeral -Replicas 1 -Wait");
        admin.Ok($"Wait-ConsulPetSet alpha @kube -Namespace {one.Name} -For Leader");
        string[] found =
        [
            .. admin
                .Ok("Get-ConsulPetSet @kube -AllNamespaces")
                .Output.Select(static set => $"{set.Text("Namespace")}/{set.Text("Name")}"),
        ];
        Assert.Contains($"{one.Name}/alpha", found);
        Assert.Contains($"{two.Name}/beta", found);
        Assert.Equal(
            "PortForward",
            admin.One($"Connect-ConsulPetSet beta @kube -Namespace {two.Name} -Via PortForward").Text("Via")
        );
        Assert.Equal("beta-0", admin.One("Get-ConsulMember").Text("Name"));
        admin.Ok("Disconnect-ConsulPetSet");

        // Objects carry their cluster and namespace along a pipeline.
        Assert.Equal(
            "alpha-0",
            admin.One($"Get-ConsulPetSet alpha @kube -Namespace {one.Name} | Get-ConsulPet").Text("Name")
        );
        admin.Ok(
            $"Get-ConsulPetSet @kube -AllNamespaces | Where-Object Namespace -in '{one.Name}','{two.Name}' "
                + "| Remove-ConsulPetSet"
        );
        Assert.Empty(one.Api.Names("statefulsets"));
        Assert.Empty(two.Api.Names("statefulsets"));
    }
}
