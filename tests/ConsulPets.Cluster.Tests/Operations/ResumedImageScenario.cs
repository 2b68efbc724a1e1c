namespace ConsulPets.Cluster.Tests;

public sealed class ResumedImageScenario
{
    [Scenario(ClusterKind.Real)]
    public void Suspended_set_does_not_resume_with_another_version(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "resume");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        var data = new UserData(ns);
        shell.Ok("Suspend-ConsulPetSet consul @kube");
        SetImage("hashicorp/consul:99.0.0");

        Assert.Equal("PetSetIsUpdating", shell.Run("Resume-ConsulPetSet consul @kube").ErrorId);

        SetImage(ns.Cluster.ConsulImage);
        shell.Ok("Resume-ConsulPetSet consul @kube");
        data.AssertOnEveryServer();

        void SetImage(string image) =>
            ns.Api.Patch(
                "statefulsets",
                "consul",
                $$"""{"spec":{"template":{"spec":{"containers":[{"name":"consul","image":"{{image}}"}]} } } }"""
            );
    }
}
