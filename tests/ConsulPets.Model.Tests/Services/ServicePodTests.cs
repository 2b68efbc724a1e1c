using ConsulPets.Services;

namespace ConsulPets.Model.Tests.Services;

public class ServicePodTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Synced_load_balancer_belongs_only_to_a_Pod_that_a_Service_selects(bool isSelected)
    {
        var pod = new ServicePod(new("shop", "web-1", "uid", "web"), "web") { Services = isSelected ? ["web"] : [] };
        var instance = new CatalogInstance("web", "k8s-sync", "192.0.2.1", 80) { SyncOrigin = new("shop", null) };

        Assert.Equal(isSelected, pod.Owns(instance));
    }
}
