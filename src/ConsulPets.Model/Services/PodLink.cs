using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the Pods run, and whether the injector can register them.</summary>
internal static class PodLink
{
    private const string Annotation = "consul.hashicorp.com/connect-inject";

    public static CheckVerdict Run(ServiceView view)
    {
        if (view.Asked is { IsEnding: true } ending)
        {
            return Failed(ending, "is terminating or has ended. Ask about the Pod that replaces it.");
        }

        ServicePod[] pods = [.. view.Pods.Where(static pod => !pod.IsEnding)];
        if (pods.Length == 0)
        {
            return CheckVerdict.Skipped("No Pod was found. To name one, use -Pod.");
        }

        string names = Phrases.List([.. pods.Select(static pod => $"{pod}")]);
        bool othersServe = pods.Any(static pod => pod.IsReady);
        IEnumerable<CheckVerdict?> faults = pods.Select(pod =>
            pod.IsInjected ? Injected(view, pod) : NotInjected(view, pod)
        );
        return faults.Concat(pods.Select(pod => Stopped(pod, othersServe))).OfType<CheckVerdict>().FirstOrDefault()
            ?? CheckVerdict.Passed(
                $"{pods.Count(static pod => pod.IsReady)} of {Phrases.Count(pods.Length, "Pod")} ready: {names}."
            );
    }

    private static CheckVerdict? NotInjected(ServiceView view, ServicePod pod)
    {
        if (pod.WantsInjection == true)
        {
            return Failed(pod, $"asks for a sidecar, but is not injected. {WhyNotInjected(view, pod)}");
        }

        if (
            view.Injectors.Count == 0
            || pod.Mesh is not null
            || !view.Unregistered.Contains(pod)
            || !(view.IsMissing || view.IsInMesh)
        )
        {
            return null;
        }

        string cure = $"Set the annotation '{Annotation}' to 'true' in the Pod template, not on the Deployment itself.";
        return Failed(pod, $"is not injected, so the injector does not register it. {cure}") with { IsMinor = true };
    }

    private static string WhyNotInjected(ServiceView view, ServicePod pod)
    {
        const string Settings =
            "'namespaceSelector', 'k8sAllowNamespaces', and 'k8sDenyNamespaces' in the chart's 'connectInject'";
        if (!view.Injectors.Any(static injector => injector.IsReady))
        {
            return $"No injector is ready in the namespace '{view.Set.Workload.Namespace}'. "
                + "Start the injector, then replace the Pod.";
        }

        return view.Injectors.Any(injector => injector.Started < pod.Created)
            ? "The injector was running, so it has excluded the namespace or was not reachable. "
                + $"Check {Settings}, then replace the Pod."
            : "The injector started later, so it was probably down. Replace the Pod. "
                + $"If the new one is not injected either, check {Settings}.";
    }

    private static CheckVerdict? Injected(ServiceView view, ServicePod pod)
    {
        bool isUnregistered = view.Unregistered.Contains(pod);
        if (isUnregistered && view.UsesOtherServers(pod))
        {
            return Failed(pod, $"connects to other servers: {pod.Mesh!.Servers}. Specify their set with -PetSet.");
        }

        if (isUnregistered && pod.Services is [])
        {
            return Failed(
                pod,
                "cannot join the mesh, because no Kubernetes Service selects it. "
                    + "Give it the labels that its Service selects, or create one."
            );
        }

        if (pod is { Services.Count: > 1, Names.Count: 0, IsReady: false })
        {
            return Failed(
                pod,
                $"needs exactly one Kubernetes Service, but these select it: {Phrases.List(pod.Services)}. "
                    + "Add the label 'consul.hashicorp.com/service-ignore=true' to all except one."
            );
        }

        if (
            isUnregistered
            && pod.Names is [var other, ..]
            && !pod.Names.Contains(view.Name, StringComparer.OrdinalIgnoreCase)
        )
        {
            return CheckVerdict.Failed(
                $"The annotation 'connect-service' of {pod} names the service '{other}'.",
                view.TestService(other),
                $"{pod}"
            );
        }

        return
            isUnregistered
            && pod.Mesh?.Role == MeshRole.Sidecar
            && view.Injectors is [var injector, ..]
            && !view.Injectors.Any(static one => one.IsReady)
            ? CheckVerdict.Failed(
                $"The injector {injector.Workload} is not ready, so nothing registers {pod}.",
                view.TestMesh(),
                $"{pod}"
            )
            : null;
    }

    private static CheckVerdict? Stopped(ServicePod pod, bool othersServe)
    {
        if (pod.Problem is null)
        {
            return null;
        }

        CheckVerdict verdict = Failed(pod, $"does not run, because {Phrases.Sentence(pod.Problem)}") with
        {
            Result = othersServe ? CheckResult.Warning : CheckResult.Failed,
            IsMinor = true,
        };
        return pod.LastError is null
            ? verdict
            : verdict with
            {
                Detail = $"{verdict.Detail} The log says: {ServiceChecks.Quote(pod.LastError)}",
                Fix = new Suggestion.Show(
                    $"kubectl logs {pod.Id.Name} --container {pod.Container} --namespace {pod.Id.Namespace}"
                ),
            };
    }

    private static CheckVerdict Failed(ServicePod pod, string text) =>
        CheckVerdict.Failed($"The Pod {pod} {text}", pod.Describe(), $"{pod}");
}
