using ConsulPets.Mesh;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Services;

namespace ConsulPets.Model.Tests.Services;

public class ServiceLoginCheckTests
{
    [Theory]
    [InlineData(true, "kubectl rollout restart deployment web --namespace shop")]
    [InlineData(false, "")]
    public void Pod_that_has_lost_its_token_restarts_only_if_there_is_an_injector(bool hasInjector, string fix)
    {
        var sidecar = new MeshPod(
            new("shop", "web-1", "uid"),
            new("shop", "Deployment", "web"),
            MeshRole.Sidecar,
            "consul"
        )
        {
            AuthMethod = "k8s",
            Started = Given.Now,
            IsReady = true,
        };
        var catalog = new ServiceCatalog("web", [], IsComplete: true, Read<CatalogInstance>(), Read<string>());
        var pods = new ServicePods([new(sidecar.Id, "web", null) { Mesh = sidecar }], [], []);
        var methods = new LoginMethods(["k8s"], [], [new BindingRule("k8s", string.Empty, "service", "web")]);
        var readings = new ServiceReadings(
            new ServiceState(Given.Healthy(), catalog, pods, new(Read<ServiceRoute>(), new(new ServiceDefaults()))),
            new(new AccessSettings(HasAcls: true, AllowsConnections: false)),
            hasInjector ? Read(sidecar with { Role = MeshRole.Injector }) : Read<MeshPod>(),
            new Dictionary<ResourceKind, Reading<MeshResource[]>>(),
            new ServiceLogs([], [], null),
            ServiceLogins.None with
            {
                Methods = new(methods),
            },
            Access: null,
            CatalogNames: []
        );

        Assert.Equal(fix, $"{ServiceView.Evaluate(readings, ServiceLoginCheck.Run).Fix?.ToCommand("consul")}");

        static Reading<T[]> Read<T>(params T[] items) => new(items);
    }
}
