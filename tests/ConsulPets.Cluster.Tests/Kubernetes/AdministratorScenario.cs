namespace ConsulPets.Cluster.Tests;

public sealed class AdministratorScenario
{
    /// <summary>The administrator's kubeconfig has a client certificate.</summary>
    [Scenario(ClusterKind.Real)]
    public void Administrator_manages_sets_in_all_namespaces(ClusterKind cluster)
    {
        using var firstNamespace = new TestNamespace(cluster, "one");
        using var secondNamespace = new TestNamespace(cluster, "two");
        using Shell shell = firstNamespace.Shell();
        using Shell admin = firstNamespace.NewShell(firstNamespace.Cluster.AdminKubeConfig);
        shell.Ok("New-ConsulPetSet alpha @kube -Image $image -Ephemeral -Replicas 1");
        admin.Ok(
            $"New-ConsulPetSet beta @kube -Namespace {secondNamespace.Name} -Image $image -Ephemeral -Replicas 1 -Wait"
        );
        admin.Ok($"Wait-ConsulPetSet alpha @kube -Namespace {firstNamespace.Name} -For Leader");
        string[] found =
        [
            .. admin
                .Ok("Get-ConsulPetSet @kube -AllNamespaces")
                .Output.Select(static set => $"{set.Text("Namespace")}/{set.Text("Name")}"),
        ];
        Assert.Contains($"{firstNamespace.Name}/alpha", found);
        Assert.Contains($"{secondNamespace.Name}/beta", found);
        Assert.Equal(
            "PortForward",
            admin.One($"Connect-ConsulPetSet beta @kube -Namespace {secondNamespace.Name} -Via PortForward").Text("Via")
        );
        Assert.Equal("beta-0", admin.One("Get-ConsulMember").Text("Name"));
        admin.Ok("Disconnect-ConsulPetSet");

        // Objects carry their cluster and namespace along a pipeline.
        Assert.Equal(
            "alpha-0",
            admin.One($"Get-ConsulPetSet alpha @kube -Namespace {firstNamespace.Name} | Get-ConsulPet").Text("Name")
        );
        admin.Ok(
            "Get-ConsulPetSet @kube -AllNamespaces | "
                + $"Where-Object Namespace -in '{firstNamespace.Name}','{secondNamespace.Name}' | Remove-ConsulPetSet"
        );
        Assert.Empty(firstNamespace.Api.Names("statefulsets"));
        Assert.Empty(secondNamespace.Api.Names("statefulsets"));
    }
}
