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
        var view = new ServiceView(Given.Healthy(), "web")
        {
            Pods = [new(sidecar.Id, "web", null) { Mesh = sidecar }],
            Injectors = hasInjector ? [sidecar with { Role = MeshRole.Injector }] : [],
            Logins = new() { Tokens = [] },
        };

        Assert.Equal(fix, $"{ServiceLoginCheck.Run(view).Fix?.ToCommand("consul")}");
    }
}
