using ConsulPets.Diagnostics;
using ConsulPets.Mesh;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Services;

namespace ConsulPets.Model.Tests.Services;

public class ServiceLoginCheckTests
{
    private static readonly CollectedEvidence Evidence = CollectedEvidence
        .Empty.With(ServiceEvidence.Settings, new(HasAcls: true, AllowsConnections: false))
        .With(ServiceEvidence.Injectors, [])
        .With(ServiceEvidence.Logins, ServiceLogins.None);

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
        var pods = new ServicePods([new(new("shop", "web-1", "uid", "web"), "web") { Mesh = sidecar }], [], []);
        var methods = new LoginMethods(["k8s"], [], [new BindingRule("k8s", string.Empty, "service", "web")]);
        var results = new ServiceResults(
            new ServiceState(Given.Healthy(), catalog, pods, new(Read<ServiceRoute>(), new(new ServiceDefaults()))),
            Evidence
                .With(ServiceEvidence.Injectors, hasInjector ? [sidecar with { Role = MeshRole.Injector }] : [])
                .With(ServiceEvidence.Logs, new([], [], null))
                .With(ServiceEvidence.Logins, ServiceLogins.None with { Methods = new(methods) })
        );

        Assert.Equal(fix, $"{ServiceView.Evaluate(results, ServiceLoginCheck.Run).Fix?.ToCommand("consul")}");
    }

    [Theory]
    [InlineData(
        "An ACL token must be provided to call this endpoint",
        "^Failed: .*no auth method",
        "consul-dataplane",
        "^Get-ConsulDiagnostic consul -Pod shop/web-1$"
    )]
    [InlineData("open /data: permission denied", "^Skipped: .*the servers' logs", "web", "^kubectl logs web-1")]
    public void Pod_without_an_auth_method_fails_only_if_Consul_has_asked_it_for_a_token(
        string error,
        string result,
        string container,
        string fix
    )
    {
        var sidecar = new MeshPod(new("shop", "web-1", "uid"), new("shop", "Pod", "web-1"), MeshRole.Sidecar, "consul");
        var pod = new ServicePod(new("shop", "web-1", "uid", container), "web") { Mesh = sidecar, IsInjected = true };
        var catalog = new ServiceCatalog("web", [], IsComplete: true, Read<CatalogInstance>(), Read<string>());
        var routing = new ServiceRouting(Read<ServiceRoute>(), new(new ServiceDefaults()));
        var results = new ServiceResults(
            new ServiceState(Given.Healthy(), catalog, new ServicePods([pod], [], []), routing),
            Evidence.With(
                ServiceEvidence.Logs,
                new([], [], new(pod.State, [], [new(new(ConsulLogLevel.Error, error), 14)]))
            )
        );

        CheckVerdict verdict = ServiceView.Evaluate(results, ServiceLoginCheck.Run);
        CheckVerdict podVerdict = ServiceView.Evaluate(results, view =>
            view.Explain(pod.State, CheckVerdict.Failed("It fails.", null))
        );

        Assert.Matches(result, $"{verdict.Result}: {verdict.Detail}");
        Assert.Matches(fix, $"{podVerdict.Fix!.ToCommand("consul")}");
    }

    private static Result<T[]> Read<T>(params T[] items) => new(items);
}
