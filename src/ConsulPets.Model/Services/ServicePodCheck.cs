using System.Globalization;
using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the Pods run, and whether the injector can register them.</summary>
internal static class ServicePodCheck
{
    public const string InjectAnnotation = "consul.hashicorp.com/connect-inject";

    public static CheckVerdict Run(ServiceView view)
    {
        CheckVerdict verdict = CheckPods(view);
        if (verdict.Result == CheckResult.Failed || view.RequireCreationFailure() is not { } failure)
        {
            return verdict.NameUnread("whether the Deployment can create Pods", view.AreDeploymentsDenied);
        }

        bool isAnyPodReady = view.RequirePods().Any(static pod => pod is { IsReady: true, IsTerminating: false });
        string detail = $"The {failure.Workload} cannot create a Pod: {LogExcerpt.Quote(failure.Message)}";
        if (isAnyPodReady && view.Set.ObservedAt - failure.Since < PodHealth.GracePeriod)
        {
            return verdict.SkipIfPassed().Append(detail);
        }

        return CheckVerdict.Fault(!isAnyPodReady, detail, failure.Workload.SuggestDescribe(), failure.Workload.Name);
    }

    private static CheckVerdict CheckPods(ServiceView view)
    {
        if (view.RequestedPod is { IsTerminating: true } endingPod)
        {
            return CreateFailure(endingPod, "is terminating or has ended. Ask about the Pod that replaces it.");
        }

        if (view.PodWithBrokenAgent is { AgentFault: { } agent } agentPod)
        {
            var agentFault = CheckVerdict.Failed(agent.Describe(), agentPod.SuggestDescribe(), $"{agentPod}");
            return view.Explain(agent, agentFault);
        }

        ServicePod[] pods = [.. view.RequirePods().Where(static pod => !pod.IsTerminating)];
        if (pods.Length == 0)
        {
            return CheckVerdict.Skipped("No Pod was found. To name one, use -Pod.");
        }

        foreach (ServicePod pod in pods)
        {
            CheckVerdict? fault = pod.IsInjected ? CheckInjectedPod(view, pod) : CheckUninjectedPod(view, pod);
            if (fault is not null)
            {
                return fault;
            }
        }

        int readyCount = pods.Count(static pod => pod.IsReady);
        ServicePod[] overduePods =
        [
            .. pods.Where(pod => !pod.IsReady && (readyCount == 0 || !IsExcused(pod.State, view.Set.ObservedAt))),
        ];
        ServicePod? faultyPod = pods.FirstOrDefault(static pod => pod.State.Problem is not null)
            ?? overduePods.FirstOrDefault(pod => readyCount == 0 || !StandbyRules.CanBeStandby(view, pod));
        if (faultyPod is not null)
        {
            return view.Explain(faultyPod.State, DescribeFault(view, faultyPod, pods));
        }

        string names = Phrases.List(pods.Select(static pod => $"{pod}"));
        string detail = $"{readyCount} of {Phrases.Count(pods.Length, "Pod")} ready: {names}.";
        if (overduePods.Length == 0)
        {
            string? reason = readyCount < pods.Length ? " The others are starting, or wait for a node." : null;
            return CheckVerdict.Passed(detail + reason);
        }

        string standbys = Phrases.List(overduePods.Select(static pod => $"{pod}"));
        string note = $"These Pods fail only their readiness probe, which is normal only for a standby: {standbys}.";
        return CheckVerdict.Passed(detail).AddNote(note);
    }

    /// <summary>Returns a failure if the Pod names a service for which Consul rejects every request.</summary>
    public static CheckVerdict? CheckAnnotatedNames(ServicePod pod)
    {
        foreach (char character in string.Concat(pod.ConsulNames))
        {
            bool isUnusualSpace = char.IsWhiteSpace(character) && character != ' ';
            if (
                isUnusualSpace
                || char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format
            )
            {
                return CreateFailure(
                    pod,
                    $"has the invisible character U+{(int)character:X4} in the annotation that names its "
                        + "service, usually 'connect-service'. Remove the character from the Pod template."
                );
            }
        }

        return null;
    }

    /// <summary>
    /// A healthy Pod is ready. Returns whether this one may be unready while another Pod serves: for the reasons in
    /// <see cref="PodHealth"/>, or because it is new, since an application can start more slowly than a part of Consul.
    /// </summary>
    private static bool IsExcused(PodState pod, DateTimeOffset now) =>
        now - pod.Created < PodHealth.MaxCreationTime || !PodHealth.HasLastingFault(pod, hasWorkingPeer: true, now);

    private static CheckVerdict DescribeFault(ServiceView view, ServicePod faultyPod, ServicePod[] pods)
    {
        bool isAnyPodReady = pods.Any(static pod => pod.IsReady);
        bool isServedElsewhere =
            faultyPod.State.Problem is null
            && view.FilterByRequestedPod(view.Instances)
                .Any(instance => !instance.IsCritical && !pods.Any(pod => pod.Owns(instance)));
        PodState state = faultyPod.State with { Name = $"{faultyPod}" };
        string? otherPods = pods.Length > 1 && !isAnyPodReady ? " No other Pod is ready." : null;
        string? rollout =
            isAnyPodReady && faultyPod.State.FailsOnlyReadinessProbe
                ? " It fails its readiness probe, and only another revision is ready, so its rollout is stuck."
                : null;
        bool fails = !isAnyPodReady && !isServedElsewhere;
        string detail = $"{state.Describe()}{otherPods}{rollout}";
        return CheckVerdict.Fault(fails, detail, faultyPod.SuggestDescribe(), $"{faultyPod}") with { IsMinor = true };
    }

    private static CheckVerdict? CheckUninjectedPod(ServiceView view, ServicePod pod)
    {
        if (pod.WantsInjection == true)
        {
            const string Symptom = "asks for a sidecar, but is not injected.";
            return view.Registrar.Explain(CreateFailure(pod, $"{Symptom} When the injector works, replace the Pod."))
                ?? CreateFailure(pod, $"{Symptom} {ExplainMissingSidecar(view, pod)}");
        }

        if (pod.Mesh is not null || view.IsSynced || view.CanBeInOtherNamespace)
        {
            return null;
        }

        bool isOtherRegistrarBroken =
            !view.IsInMesh && view.Registrar.Stopped.Any(static registrar => registrar.Replicas != 0);
        if (view.NeedsNoRegistration || isOtherRegistrarBroken)
        {
            return null;
        }

        // An application can also register itself, or only read from Consul.
        bool isMeantForMesh = view.IsInMesh || pod.ConsulNames.Count > 0;
        bool needsInjection = isMeantForMesh && view.RequireUnregisteredPods().Contains(pod);
        if (!needsInjection || view.RequireInjectors() is null or [])
        {
            return null;
        }

        string remedy =
            $"Set the annotation '{InjectAnnotation}' to 'true' in the Pod template, not on the Deployment itself.";
        CheckVerdict fault = CreateFailure(pod, "is not injected, so the injector does not register it.");
        return fault.Append(remedy) with { IsMinor = true };
    }

    private static string ExplainMissingSidecar(ServiceView view, ServicePod pod)
    {
        InjectionScope scope = view.GetInjectionScope(pod);
        if (view.RequireInjectors() is not { } injectors || scope.Exclusion is not null)
        {
            return $"{scope.ExplainMissingSidecar()} Then replace the Pod.";
        }

        if (!injectors.Any(static injector => injector.IsReady))
        {
            return $"No injector is ready in the namespace '{view.Set.Workload.Namespace}'. "
                + "Start the injector, then replace the Pod.";
        }

        bool wasInjectorRunning = injectors.Any(injector =>
            injector.Started is { } startTime && startTime < pod.State.Created
        );
        return wasInjectorRunning
            ? $"The injector was running. {scope.ExplainMissingSidecar()} Then replace the Pod."
            : "The injector started later, so it was probably down. Replace the Pod, and check again.";
    }

    private static CheckVerdict? CheckInjectedPod(ServiceView view, ServicePod pod)
    {
        if (CheckAnnotatedNames(pod) is { } nameFault)
        {
            return nameFault;
        }

        bool isUnregistered = view.RequireUnregisteredPods().Contains(pod);
        if (isUnregistered && pod.UsesOtherServers(view.Set))
        {
            return CreateFailure(
                pod,
                $"connects to other servers: {pod.Mesh!.Servers}. Specify their set with -PetSet."
            );
        }

        if (isUnregistered && pod.Services is [])
        {
            return CreateFailure(
                pod,
                "cannot join the mesh, because no Kubernetes Service selects it. "
                    + "Give it the labels that its Service selects, or create one."
            );
        }

        if (pod is { Services.Count: > 1, ConsulNames.Count: 0, IsReady: false })
        {
            return CreateFailure(
                pod,
                $"needs exactly one Kubernetes Service, but these select it: {Phrases.List(pod.Services)}. "
                    + "Add the label 'consul.hashicorp.com/service-ignore=true' to all except one, then replace "
                    + "the Pod."
            );
        }

        if (pod.ConsulNames.Count <= 1 && view.FindRegisteredNames(pod) is [_, _, ..] names)
        {
            return CreateFailure(
                pod,
                $"needs exactly one service, but the catalog has it under these names: {Phrases.List(names)}. "
                    + "The injector keeps them while the Pod exists. Replace the Pod."
            );
        }

        if (
            isUnregistered
            && pod.ConsulNames is [var otherService, ..]
            && !pod.ConsulNames.Contains(view.Name, StringComparer.OrdinalIgnoreCase)
        )
        {
            return CheckVerdict.Failed(
                $"The annotation 'connect-service' of {pod} names the service '{otherService}'.",
                view.SuggestServiceTest(otherService),
                $"{pod}"
            );
        }

        if (WaitsForInjector(view, pod))
        {
            return view.Registrar.Explain(CheckVerdict.Failed($"So nothing registers {pod}.", null, $"{pod}"))
                ?? CheckVerdict.Failed(
                    $"The injector {view.RequireInjectors()![0].Workload} is not ready, so nothing registers {pod}.",
                    view.SuggestMeshTest(),
                    $"{pod}"
                );
        }

        return null;
    }

    private static bool WaitsForInjector(ServiceView view, ServicePod pod) =>
        view.RequireUnregisteredPods().Contains(pod)
        && pod.Mesh is { Role: MeshRole.Sidecar }
        && view.RequireInjectors() is [_, ..] injectors
        && !injectors.Any(static injector => injector.IsReady);

    private static CheckVerdict CreateFailure(ServicePod pod, string text) =>
        CheckVerdict.Failed($"The Pod {pod} {text}", pod.SuggestDescribe(), $"{pod}");
}
