using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Turns on security features in a running set, with one update for each stage. It holds the set's Lease from the first
/// to the last.
/// </summary>
internal sealed class PetSetProtector(
    ClusterConnection cluster,
    RolloutPreparer preparer,
    ObservedWorkload workload,
    ProtectionRequest request
)
{
    private readonly StepRunner steps = new(cluster, workload, "The protection of");
    private readonly PetSetSecrets secrets = new(cluster.Api) { OnWritten = cluster.OnWritten };

    /// <summary>Returns the remaining steps and writes nothing.</summary>
    /// <exception cref="ConsulPetsException">ProtectionNotSupported, OperationInProgress, and others.</exception>
    public async Task<(ProtectionObservation Observation, IReadOnlyList<ConsulPetStep> Steps)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        (ProtectionObservation observation, PetSetObjects objects) = await ObserveAsync(cancellationToken);
        ProtectionStages last = ProtectionPlanner.Rollouts(request, observation) is [.., var final]
            ? final
            : observation.Stages;
        string ports = last.Tls == ProtectionStage.Required ? "only HTTPS" : "HTTP and HTTPS";
        List<ConsulPetStep> plan =
        [
            .. ProtectionPlanner.Outline(request, observation),
            .. ServicePatches(objects, last)
                .Select(change => new ConsulPetStep("change the ports of Service", change.Service, ports)),
        ];
        if (last.Acl == ProtectionStage.Accepted)
        {
            plan.Add(new("check the ACLs of", workload.Name, "so that nobody else can bootstrap them"));
        }

        if (plan.Count == 0 && observation.Set.Workload.Protecting is not null)
        {
            plan.Add(
                new("finish the protection of", workload.Name, "the command was interrupted after its last change")
            );
        }

        return (observation, plan);
    }

    /// <summary>
    /// Returns what the checks find for a restart of all servers, which each stage is. The stages themselves can be
    /// prepared only when their Secrets exist.
    /// </summary>
    public async Task<RolloutFinding> CheckAsync(
        ProtectionObservation observation,
        CancellationToken cancellationToken
    ) =>
        ProtectionPlanner.Rollouts(request, observation).Count == 0
            ? RolloutFinding.None
            : (
                await preparer.PrepareAsync(
                    observation.Set.Workload,
                    Stage(OperationKind.Restart),
                    null,
                    cancellationToken
                )
            ).Findings;

    /// <param name="createRunner">Returns the runner for a rollout and its purpose.</param>
    /// <param name="timeout">The longest time without a step.</param>
    public Task RunAsync(
        Func<PreparedRollout, string, OperationRunner> createRunner,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        string goal = new ProtectionGoal(request.Features, request.Enforce).Arguments;
        return steps.RunAsync(NextAsync, timeout, cancellationToken);

        async Task<StepResult> NextAsync(CancellationToken running)
        {
            (ProtectionObservation observation, PetSetObjects objects) = await ObserveAsync(running);
            ProtectionStages stages = observation.Stages;
            ProtectionStages? next = ProtectionPlanner.Rollouts(request, observation) is [var first, ..] ? first : null;

            // Between two rollouts, nothing else shows that the command is not complete.
            if (next is not null && observation.Set.Workload.Protecting?.Arguments != goal)
            {
                await cluster.AnnotateAsync(
                    workload,
                    new JsonObject { [ProtectionGoal.AnnotationName] = goal },
                    running
                );
            }

            if (next != stages && await CompleteStageAsync(observation, objects, running) is { } problem)
            {
                return StepResult.Wait(problem);
            }

            if (next is null)
            {
                await cluster.AnnotateAsync(
                    workload,
                    new JsonObject { [ProtectionGoal.AnnotationName] = null },
                    running
                );
                return StepResult.Done;
            }

            PetSetSpecification specification = ExpectedObjects.SpecificationOf(observation.Set.Workload, objects) with
            {
                Security = stages.AddedBy(next),
            };
            if (specification.Security.IsAny)
            {
                await AddSecretsAsync(specification, running);
            }

            // Backups and requests find the token and the CA through the new annotations.
            ObservedWorkload current = await cluster.Observer.ReadAgainAsync(workload, running);
            PreparedTemplate template = await new TemplatePreparer(cluster).ForProtectionAsync(
                current,
                objects,
                stages,
                next,
                running
            );
            PreparedRollout rollout = await preparer.PrepareAsync(
                current,
                Stage(OperationKind.Update),
                template,
                running
            );
            await createRunner(rollout, ProtectionPlanner.Describe(stages, next)).RunAsync(rollout, timeout, running);
            return StepResult.Written;
        }
    }

    private static OperationRequest Stage(OperationKind kind) => new() { Kind = kind, Purpose = RunPurpose.Protection };

    private async Task<(ProtectionObservation Observation, PetSetObjects Objects)> ObserveAsync(
        CancellationToken cancellationToken
    )
    {
        (ProtectionObservation Observation, PetSetObjects Objects) found = await cluster.Observer.RepeatAsync(
            () => ReadAsync(cancellationToken),
            read => WaitRules.CanPassSoon(ProtectionPlanner.Refusal(request, read.Observation), read.Observation.Set),
            cancellationToken
        );
        return ProtectionPlanner.Refusal(request, found.Observation) is { } refusal
            ? throw refusal.ToException(workload.FullName)
            : found;
    }

    private async Task<(ProtectionObservation Observation, PetSetObjects Objects)> ReadAsync(
        CancellationToken cancellationToken
    )
    {
        if (
            workload is { Tool: not null, Controller: null }
            || !ExpectedObjects.IsFromParameters(workload)
            || await new PetSetObjectReader(cluster).ReadAsync(workload, withSecrets: false, cancellationToken)
                is not { } objects
            || ExpectedObjects.ConfigMap(objects) is not { } configMap
        )
        {
            throw ProtectionAdvice.ForOtherSource(workload, request.Features).ToException(workload.FullName);
        }

        ObservedWorkload current = (
            await new PetSetWaiter(cluster).WaitForControllerAsync(workload, cancellationToken)
        ).Workload;
        PetSetObservation set = await cluster.Observer.ObserveAsync(
            current,
            new ConsulQuestions(Wan: true),
            cancellationToken
        );
        JsonObject configuration = ServerConfigText.Parse(configMap.Json.Text("data", ServerConfigMaps.File));
        JsonElement container = ConsulContainer.Find(objects.Workload.Json.PodSpec());
        JsonElement? secret = await secrets.FindAsync(
            workload.Namespace,
            SecretNames.ServerSecrets(workload.Name),
            cancellationToken
        );
        bool hasKey = SecretData.Configuration(secret ?? default)["encrypt"] is not null;
        var security = new PetSetSecurity(
            hasKey,
            current.CAConfigMap is not null && ApiPorts.Of(container).Tls is not null,
            current.TokenSecret is not null
                && ServerConfiguration.Find(configuration, "acl.enabled")?.ToString() == "true"
        );
        ProtectionStages stages = current.Protection
            ?? ProtectionStages.Of(container.Texts("args").Contains(PodTemplate.SecretsArgument) ? security : default);
        List<string> conflicts = [.. ProtectionSettings.Conflicts(configuration, stages, request.Features)];
        if (
            request.Features.Where(feature => stages[feature] != ProtectionStage.Required).ToList() is
            { Count: > 0 } changed
        )
        {
            conflicts.AddRange(ProtectedObjects.Conflicts(container, changed.Contains(SecurityFeature.Tls)));
            conflicts.AddRange(
                NewServerConfiguration.OtherPrimary(ExpectedObjects.SpecificationOf(current, objects)) is null
                    ? []
                    : ["primary_datacenter"]
            );
        }

        return (new ProtectionObservation(set, stages) { HasGossipKey = hasKey, Conflicts = conflicts }, objects);
    }

    private async Task AddSecretsAsync(PetSetSpecification specification, CancellationToken cancellationToken)
    {
        if (await secrets.AddAsync(specification, cluster.Clock.GetUtcNow(), cancellationToken) is { } certificate)
        {
            ManifestObject map = PetSetManifest.CAConfigMap(specification, certificate);
            await cluster.Api.ApplyAsync(map.Resource, map.Json, force: false, dryRun: false, cancellationToken);
            cluster.OnWritten?.Invoke($"{map.Resource.Kind} {SecretNames.CA(workload.Name)}");
        }

        if (PetSetManifest.CredentialAnnotations(specification) is { Count: > 0 } annotations)
        {
            await cluster.AnnotateAsync(workload, annotations, cancellationToken);
            cluster.OnWritten?.Invoke($"{workload.Kind} {workload.Name}");
        }
    }

    // Does what must follow a rollout. Each run repeats it, because the previous one can have been interrupted. Returns
    // a reason to wait.
    private async Task<string?> CompleteStageAsync(
        ProtectionObservation observation,
        PetSetObjects objects,
        CancellationToken cancellationToken
    )
    {
        (PetSetObservation set, ProtectionStages stages) = observation;
        foreach ((string service, JsonObject patch) in ServicePatches(objects, stages))
        {
            if (
                !await cluster.Api.TryMergeAsync(
                    KubernetesResource.Services,
                    workload.Namespace,
                    service,
                    patch,
                    cancellationToken
                )
            )
            {
                return $"another client changed the Service '{service}'";
            }

            cluster.OnWritten?.Invoke($"{KubernetesResource.Services.Kind} {service}");
        }

        try
        {
            if (stages.Acl == ProtectionStage.Accepted)
            {
                await Task.WhenAll(
                    set.Pods.Select(pod => cluster.Agent(set.Workload, pod).OwnAccessorAsync(cancellationToken))
                );
                if (await cluster.Agent(set).EndAclBootstrapAsync(cancellationToken))
                {
                    cluster.OnWritten?.Invoke($"EndAclBootstrap {workload.Name}");
                }
            }

            // A node can give a new Pod an outdated copy of the Secret.
            IEnumerable<string> plain =
                stages.Gossip == ProtectionStage.Accepted
                    ? await cluster.Agent(set).MembersWithoutKeyAsync(cancellationToken)
                    : [];
            return set.Pods.FirstOrDefault(pod => plain.Contains(pod.Name)) is { } server
                ? $"{server.Name} has no gossip key, and needs a restart"
                : null;
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ConsulRequestFailed or ErrorId.TokenNotYetValid)
        {
            // Consul 1.8 leaves its legacy mode some seconds after the last server has ACLs.
            return exception.Message;
        }
    }

    private IEnumerable<(string Service, JsonObject Patch)> ServicePatches(
        PetSetObjects objects,
        ProtectionStages stages
    ) => request.Features.Contains(SecurityFeature.Tls) ? ProtectedObjects.ServicePatches(objects, stages.Tls) : [];
}
