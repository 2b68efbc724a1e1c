namespace ConsulPets.Cluster.Tests;

public sealed class MeshRoleTests
{
    // Test-ConsulService reads the update strategy of an application's workload, to tell a standby from a rollout.
    [Theory]
    [InlineData("daemonsets")]
    [InlineData("statefulsets")]
    public void Mesh_role_can_list_the_workloads_of_applications(string resource)
    {
        var role = new ClusterRoleFile("module", "rights", "mesh.yaml");

        Assert.Contains(role.Rights, right => right.Verb == "list" && right.Resource == resource);
    }
}
