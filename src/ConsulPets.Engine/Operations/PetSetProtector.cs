using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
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
    private readonly StepRunner stepRunner = new(cluster, workload, "The protection of");
    private readonly PetSetSecrets secrets = new(cluster.Api) { OnWritten = cluster.OnWritten };

    /// <summary>Returns the remaining steps and writes nothing.</summary>
    /// <exception cref="ConsulPetsException">ProtectionNotSupported, OperationInProgress, and others.</exception>
    public async Task<(ProtectionObservation Observation, IReadOnlyList<ConsulPetStep> Steps)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        (ProtectionObservation observation, PetSetObjects objects) = await ObserveAsync(cancellationToken);
        IReadOnlyList<ProtectionStages> rollouts = ProtectionPlanner.PlanRollouts(request, observation);
        ProtectionStages finalStages = rollouts.Count > 0 ? rollouts[^1] : observation.Stages;
        string ports = finalStages.Tls == ProtectionStage.Required ? "only HTTPS" : "HTTP and HTTPS";
        List<ConsulPetStep> plan =
        [
            .. ProtectionPlanner.PreviewSteps(request, observation),
            .. CreateServicePatches(objects, finalStages)
                .Select(change => new ConsulPetStep("change the ports of Service", change.Service, ports)),
        ];
        if (finalStages.Acl == ProtectionStage.Accepted)
        {
            plan.Add(new ConsulPetStep("check the ACLs of", workload.Name, "so that nobody else can bootstrap them"));
        }

        if (plan.Count == 0 && observation.Set.Workload.PendingProtection is not null)
        {
            plan.Add(
                new ConsulPetStep(
                    "finish the protection of",
                    workload.Name,
                    "the command was interrupted after its last change"
                )
            );
        }

        return (observation, plan);
    }

    /// <summary>
    /// Returns what the checks find for a restart of all servers, because each stage restarts them. The stages
    /// themselves can be prepared only when their Secrets exist.
    /// </summary>
    public async Task<RolloutFinding> CheckAsync(ProtectionObservation observation, CancellationToken cancellationToken)
    {
        if (ProtectionPlanner.PlanRollouts(request, observation).Count == 0)
        {
            return RolloutFinding.None;
        }

        RolloutRules.CheckStrategy(observation.Set.Workload)?.Throw(workload.FullName);
        PreparedRollout restart = await preparer.PrepareAsync(
            observation.Set.Workload,
            CreateStageRequest(OperationKind.Restart),
            null,
            cancellationToken
        );
        return restart.Findings;
    }

    /// <param name="createRunner">Returns the runner for a rollout and its purpose.</param>
    /// <param name="timeout">The longest time without a step.</param>
    public Task RunAsync(
        Func<PreparedRollout, string, OperationRunner> createRunner,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        string goal = new ProtectionGoal(request.Features, request.Enforce).Arguments;
        return stepRunner.RunAsync(RunNextStageAsync, timeout, cancellationToken);

        async Task<StepResult> RunNextStageAsync(CancellationToken leaseToken)
        {
            (ProtectionObservation observation, PetSetObjects objects) = await ObserveAsync(leaseToken);
            ProtectionStages stages = observation.Stages;
            IReadOnlyList<ProtectionStages> rollouts = ProtectionPlanner.PlanRollouts(request, observation);
            ProtectionStages? nextStages = rollouts.Count > 0 ? rollouts[0] : null;

            // Between two rollouts, nothing else shows that the command is not complete.
            if (nextStages is not null && observation.Set.Workload.PendingProtection?.Arguments != goal)
            {
                await cluster.AnnotateAsync(
                    workload,
                    new JsonObject { [ProtectionGoal.AnnotationName] = goal },
                    leaseToken
                );
            }

            if (nextStages != stages && await CompleteStageAsync(observation, objects, leaseToken) is { } problem)
            {
                return StepResult.Wait(problem);
            }

            if (nextStages is null)
            {
                await cluster.AnnotateAsync(
                    workload,
                    new JsonObject { [ProtectionGoal.AnnotationName] = null },
                    leaseToken
                );
                return StepResult.Done;
            }

            PetSetSpecification specification = ExpectedObjects.ReadSpecification(
                observation.Set.Workload,
                objects
            ) with
            {
                Security = stages.GetAddedFeatures(nextStages),
            };
            if (specification.Security.HasAnyFeature)
            {
                await AddSecretsAsync(specification, leaseToken);
            }

            // Backups and requests find the token and the CA through the new annotations.
            ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, leaseToken);
            PreparedTemplate template = await new TemplatePreparer(cluster).PrepareProtectionAsync(
                currentWorkload,
                objects,
                stages,
                nextStages,
                leaseToken
            );
            PreparedRollout rollout = await preparer.PrepareAsync(
                currentWorkload,
                CreateStageRequest(OperationKind.Update),
                template,
                leaseToken
            );
            OperationRunner runner = createRunner(rollout, ProtectionPlanner.Describe(stages, nextStages));
            await runner.RunAsync(rollout, timeout, leaseToken);
            return StepResult.Written;
        }
    }

    private static OperationRequest CreateStageRequest(OperationKind kind) =>
        new() { Kind = kind, Purpose = RunPurpose.Protection };

    private async Task<(ProtectionObservation Observation, PetSetObjects Objects)> ObserveAsync(
        CancellationToken cancellationToken
    )
    {
        (ProtectionObservation Observation, PetSetObjects Objects) result = await cluster.Observer.RepeatAsync(
            () => ReadAsync(cancellationToken),
            attempt =>
                WaitRules.IsTransientRefusal(
                    ProtectionPlanner.Check(request, attempt.Observation),
                    attempt.Observation.Set
                ),
            cancellationToken
        );
        ProtectionPlanner.Check(request, result.Observation)?.Throw(workload.FullName);
        return result;
    }

    private async Task<(ProtectionObservation Observation, PetSetObjects Objects)> ReadAsync(
        CancellationToken cancellationToken
    )
    {
        if (
            workload is { DeploymentTool: not null, GitOpsController: null }
            || !ExpectedObjects.IsFromParameters(workload)
        )
        {
            throw CreateNotManagedError();
        }

        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        LiveObject configMap = ExpectedObjects.FindServerConfigMap(objects) ?? throw CreateNotManagedError();
        PetSetObservation settledSet = await new PetSetWaiter(cluster).WaitForControllerAsync(
            workload,
            cancellationToken
        );
        ObservedWorkload currentWorkload = settledSet.Workload;
        PetSetObservation set = await cluster.Observer.ObserveAsync(
            currentWorkload,
            new ConsulReadOptions(Wan: true),
            cancellationToken
        );
        JsonObject configuration = ServerConfigText.Parse(configMap.Json.Text("data", ServerConfigMaps.File));
        JsonElement container = ConsulContainer.Find(objects.Workload.Json.PodSpec());
        JsonElement? secret = await secrets.FindAsync(
            workload.Namespace,
            SecretNames.ServerSecrets(workload.Name),
            cancellationToken
        );
        bool hasGossipKey = SecretData.ParseConfiguration(secret ?? default)["encrypt"] is not null;
        bool hasTls = currentWorkload.CAConfigMap is not null && ApiPorts.FromContainer(container).Tls is not null;
        bool hasAcls =
            currentWorkload.TokenSecret is not null
            && ServerConfiguration.Find(configuration, "acl.enabled")?.ToString() == "true";
        bool loadsSecrets = container.Texts("args").Contains(PodTemplate.SecretsArgument);
        PetSetSecurity security = loadsSecrets ? new PetSetSecurity(hasGossipKey, hasTls, hasAcls) : default;
        ProtectionStages stages = currentWorkload.Protection ?? ProtectionStages.Create(security);

        List<string> conflicts = [.. ProtectionSettings.FindConflicts(configuration, stages, request.Features)];
        List<SecurityFeature> pendingFeatures =
        [
            .. request.Features.Where(feature => stages[feature] != ProtectionStage.Required),
        ];
        if (pendingFeatures.Count > 0)
        {
            conflicts.AddRange(
                ProtectedObjects.FindConflicts(container, pendingFeatures.Contains(SecurityFeature.Tls))
            );
            PetSetSpecification specification = ExpectedObjects.ReadSpecification(currentWorkload, objects);
            if (NewServerConfiguration.FindOtherPrimary(specification) is not null)
            {
                conflicts.Add("primary_datacenter");
            }
        }

        return (new ProtectionObservation(set, stages) { HasGossipKey = hasGossipKey, Conflicts = conflicts }, objects);
    }

    private ConsulPetsException CreateNotManagedError() =>
        ProtectionAdvice.CreateExternalConfigRefusal(workload, request.Features).ToException(workload.FullName);

    private async Task AddSecretsAsync(PetSetSpecification specification, CancellationToken cancellationToken)
    {
        if (await secrets.AddAsync(specification, cluster.Clock.GetUtcNow(), cancellationToken) is { } certificate)
        {
            ManifestObject map = PetSetManifest.BuildCAConfigMap(specification, certificate);
            await cluster.Api.ApplyAsync(map.Resource, map.Json, force: false, dryRun: false, cancellationToken);
            cluster.OnWritten?.Invoke($"{map.Resource.Kind} {SecretNames.CA(workload.Name)}");
        }

        if (PetSetManifest.BuildCredentialAnnotations(specification) is { Count: > 0 } annotations)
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
        foreach ((string service, JsonObject patch) in CreateServicePatches(objects, stages))
        {
            bool isWritten = await cluster.Api.TryMergeAsync(
                KubernetesResource.Services,
                workload.Namespace,
                service,
                patch,
                cancellationToken
            );
            if (!isWritten)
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
                    set.Pods.Select(pod => cluster.Agent(set.Workload, pod).ReadCurrentAccessorAsync(cancellationToken))
                );
                if (await cluster.Agent(set).EndAclBootstrapAsync(cancellationToken))
                {
                    cluster.OnWritten?.Invoke($"EndAclBootstrap {workload.Name}");
                }
            }

            if (stages.Gossip != ProtectionStage.Accepted)
            {
                return null;
            }

            // A node can give a new Pod an outdated copy of the Secret.
            IEnumerable<string> membersWithoutKey = await cluster
                .Agent(set)
                .FindMembersWithoutKeyAsync(cancellationToken);
            ObservedPod? server = set.Pods.FirstOrDefault(pod => membersWithoutKey.Contains(pod.Name));
            return server is null ? null : $"{server.Name} has no gossip key, and needs a restart";
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ConsulRequestFailed or ErrorId.TokenNotYetValid)
        {
            // Consul 1.8 leaves its legacy mode some seconds after the last server has ACLs.
            return exception.Message;
        }
    }

    private IEnumerable<(string Service, JsonObject Patch)> CreateServicePatches(
        PetSetObjects objects,
        ProtectionStages stages
    ) =>
        request.Features.Contains(SecurityFeature.Tls)
            ? ProtectedObjects.CreateServicePatches(objects, stages.Tls)
            : [];
}
