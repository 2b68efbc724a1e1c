using System.Globalization;
using System.Text.Json;
using ConsulPets.Creation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Creation;

/// <param name="Claims">The set's PersistentVolumeClaims, whether they are deleted or kept.</param>
/// <param name="Backups">The CronJob to pause. Null if no backups are scheduled.</param>
/// <param name="Consequence">
/// What the removal does to other sets in the same Consul cluster. Null if there is nothing to say.
/// </param>
internal sealed record RemovalPlan(
    (string Namespace, string Name) Set,
    bool KeepsPets,
    bool PurgesVolumes,
    IReadOnlyList<RemovalTarget> Targets,
    IReadOnlyList<string> Claims,
    RemovalTarget? Backups,
    IReadOnlyList<ConsulPetStep> Steps,
    string? Consequence
)
{
    /// <summary>Null if only leftovers are removed.</summary>
    public ObservedWorkload? Workload { get; init; }

    /// <summary>Sentences about the copies of the data that stay although the volumes are deleted.</summary>
    public IReadOnlyList<string> Copies { get; init; } = [];

    /// <summary>
    /// The claims that Kubernetes deletes together with their Pods, although the removal keeps the volumes.
    /// </summary>
    public IReadOnlyList<string> LostClaims { get; init; } = [];

    /// <summary>What other sets and datacenters lose.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}

/// <summary>Removes a pet set. An interrupted removal continues when it is run again.</summary>
internal sealed class PetSetRemover(ClusterConnection cluster)
{
    private readonly KubernetesApi api = cluster.Api;

    /// <param name="keepPets">Whether the Pods stay, with all objects that they need.</param>
    public async Task<RemovalPlan> PlanAsync(
        string namespaceName,
        string name,
        bool keepPets,
        bool purgeVolumes,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload? workload = (
            await cluster.Observer.FindWorkloadsAsync(namespaceName, name, cancellationToken)
        ).FirstOrDefault();

        // With an old copy, a later command could create an outdated StatefulSet.
        List<RemovalTarget> targets =
        [
            .. await SecretsAsync(namespaceName, [StatefulSetCopy.NameOf(name)], cancellationToken),
        ];
        if (workload is not null)
        {
            targets.Add(new RemovalTarget(KubernetesResource.Of(workload.Kind), name, workload.Uid));
        }

        PetSetObservation? set =
            keepPets || workload is null
                ? null
                : await new NeighborFinder(cluster).AddAsync(
                    await cluster.Observer.ObserveAsync(
                        workload,
                        new ConsulQuestions(ToleratesRefusal: true),
                        cancellationToken
                    ),
                    cancellationToken
                );

        // Other sets can share a Service, a disruption budget, or Secrets with this one.
        TemplateReferences[] others = await Task.WhenAll(
            (await cluster.Observer.FindWorkloadsAsync(namespaceName, null, cancellationToken))
                .Where(other => other.Name != name)
                .Select(async other => new TemplateReferences(await cluster.GetAsync(other, cancellationToken)))
        );
        RemovalScope scope = RemovalRules.Scope(
            keepPets,
            purgeVolumes,
            set,
            others.Any(other => other.Secrets.Intersect(SecretNames.Secrets(name)).Any())
        );
        if (scope.Objects)
        {
            targets.AddRange(
                (await OwnObjectsAsync(namespaceName, name, others, cancellationToken)).Where(item =>
                    item.Uid != workload?.Uid && (scope.Services || item.Resource != KubernetesResource.Services)
                )
            );
        }

        var volumes = new PetSetClaims(cluster, namespaceName, name);
        JsonElement[] existing =
        [
            .. await volumes.ListAsync(workload?.ClaimTemplates ?? [PetSetVolumes.DataVolume], cancellationToken),
        ];
        string[] claims = [.. existing.Select(KubernetesJson.Name)];
        if (scope.Volumes && workload is not null)
        {
            // The StatefulSet of a new set may still be creating its claims.
            claims =
            [
                .. claims.Union(
                    workload.ClaimTemplates.SelectMany(template =>
                        workload.WantedOrdinals.Select(ordinal => $"{template}-{name}-{ordinal}")
                    )
                ),
            ];
        }

        if (scope.OrphanedPods)
        {
            IReadOnlyList<JsonElement> pods = await volumes.OrphansAsync(claims, cancellationToken);
            targets.AddRange(
                pods.Select(static pod => new RemovalTarget(KubernetesResource.Pods, pod.Name(), pod.Uid()))
            );
        }

        if (scope.Secrets)
        {
            targets.AddRange(await SecretsAsync(namespaceName, SecretNames.Secrets(name), cancellationToken));
        }

        RemovalRules.Refusal($"{namespaceName}/{name}", scope, targets.Count, claims)?.Throw($"{namespaceName}/{name}");
        List<ConsulPetStep> steps = Steps(targets, workload, keepPets, scope.Volumes ? claims : []);
        if (steps.Count == 0)
        {
            throw await cluster.Observer.MissingAsync(namespaceName, name, cancellationToken);
        }

        // Without servers, each run would fail. The stored backups can restore a new set.
        var backups = new BackupStopper(cluster, namespaceName, name);
        RemovalTarget? scheduled =
            scope.Objects && await backups.FindAsync(cancellationToken) is { IsDisabled: false } found
                ? found.CronJob
                : null;
        var plan = new RemovalPlan(
            (namespaceName, name),
            keepPets,
            scope.Volumes,
            targets,
            claims,
            scheduled,
            scheduled is null ? steps : [.. steps, backups.Pause],
            set is null ? null : RemovalRules.Consequence(set)
        )
        {
            Workload = workload,
            Copies = scope.Volumes ? await CopiesAsync(backups, name, existing, cancellationToken) : [],
            Notes = set is null ? [] : (await new DependentReader(cluster).ReadAsync(set, cancellationToken)).Notes,
        };
        return plan with { LostClaims = await CheckDataAsync(plan, cancellationToken) };
    }

    /// <param name="waits">
    /// Whether to wait until Kubernetes has deleted everything. Before it deletes volumes, the command always waits for
    /// the Pods.
    /// </param>
    public async Task RemoveAsync(RemovalPlan plan, bool waits, TimeSpan timeout, CancellationToken cancellationToken)
    {
        (string namespaceName, string name) = plan.Set;

        // Somebody can have deleted the claims while the prompt was open.
        await CheckDataAsync(plan, cancellationToken);
        if (plan.Backups is { } backups)
        {
            bool deletesAccount = plan.Targets.Any(static target =>
                target.Resource == KubernetesResource.ServiceAccounts
            );
            await BackupStopper.PauseAsync(api, namespaceName, backups, deletesAccount, cancellationToken);
        }

        if (plan is { PurgesVolumes: false, Workload: { } workload })
        {
            await new VolumeImages(cluster, namespaceName, name).RecordAsync(workload, cancellationToken);
        }

        if (
            !plan.PurgesVolumes && plan.Targets.Any(static target => target.Resource == KubernetesResource.StatefulSets)
        )
        {
            await ClaimRetention.ReleaseAsync(cluster, namespaceName, name, cancellationToken);
        }

        foreach (RemovalTarget target in plan.Targets)
        {
            await api.DeleteAsync(
                target.Resource,
                namespaceName,
                target.Name,
                target.Uid,
                cancellationToken,
                plan.KeepsPets
            );
        }

        if (waits || plan.PurgesVolumes)
        {
            await using ClusterEvents events = new ClusterEvents(cluster, namespaceName)
                .Watch(KubernetesResource.StatefulSets, null, $"metadata.name={name}")
                .Watch(KubernetesResource.Pods, null, null);
            await new ClusterWaiter(cluster.Clock, timeout)
            {
                Events = events,
                OnWaiting = cluster.OnWaiting,
            }.WaitAsync(
                () => RemainingAsync(plan, cancellationToken),
                remaining => new ConsulPetsException(
                    ErrorId.WaitTimedOut,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Kubernetes has not deleted {remaining} of '{namespaceName}/{name}' within "
                            + $"{timeout.TotalSeconds:0} seconds."
                    ),
                    Advice.Run("Kubernetes continues the deletion. To check it", $"Get-ConsulPetSet"),
                    $"{namespaceName}/{name}"
                ),
                cancellationToken
            );
        }

        if (plan.PurgesVolumes)
        {
            var claims = new PetSetClaims(cluster, namespaceName, name);
            await claims.DeleteAsync(plan.Claims, timeout, cancellationToken);
            await claims.WaitUntilDeletedAsync(waits ? plan.Claims : [], timeout, cancellationToken);
        }
    }

    // Returns the claims that disappear with their Pods. Throws if the data disappears with them.
    private async Task<IReadOnlyList<string>> CheckDataAsync(RemovalPlan plan, CancellationToken cancellationToken)
    {
        (string namespaceName, string name) = plan.Set;
        if (plan.KeepsPets || plan.PurgesVolumes)
        {
            return [];
        }

        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            plan.Workload?.Selector,
            null,
            cancellationToken
        );
        ObservedPod[] stopped =
        [
            .. pods.Where(pod => IsDeleted(plan, pod) && !pod.IsDeleting()).Select(WorkloadReader.Pod),
        ];
        IReadOnlyList<JsonElement> listed = await api.ListAsync(
            KubernetesResource.Claims,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        IEnumerable<ObservedClaim> claims = listed.Select(claim =>
            WorkloadReader.Claim(claim, name, plan.Workload?.ClaimTemplates ?? [PetSetVolumes.DataVolume])
        );

        // ClaimRetention releases the claims of a StatefulSet from their Pods.
        var bound = new PodBoundData(
            stopped,
            [
                .. claims.Select(claim =>
                    plan.Workload is not null && claim.Ordinal is not null ? claim with { IsOwnedByPod = false } : claim
                ),
            ]
        );
        bool hasOtherSets = plan.Consequence is not null;
        return !hasOtherSets && RemovalRules.DataRefusal(name, plan.Workload, bound, stopped.Length) is { } refusal
            ? throw refusal.ToException($"{namespaceName}/{name}")
            : bound.Claims;
    }

    private static bool IsDeleted(RemovalPlan plan, JsonElement pod) =>
        plan.Targets.Any(target => target.Uid == pod.Uid() || target.Uid == WorkloadReader.OwnerUid(pod));

    private async Task<IReadOnlyList<string>> CopiesAsync(
        BackupStopper backups,
        string set,
        JsonElement[] claims,
        CancellationToken cancellationToken
    )
    {
        var copies = new List<string>();
        if (
            await cluster.TryAsync("cannot read the backups", () => backups.PlacesAsync(cancellationToken))
            is [_, ..] places
        )
        {
            copies.Add(
                $"Backups with all keys and tokens remain in {string.Join(" and ", places)}. "
                    + $"Disable-ConsulBackup {set} -PurgeVolumes deletes those in the cluster."
            );
        }

        foreach (
            IGrouping<string, JsonElement> same in claims
                .Where(static claim => claim.TextOrNull("spec", "volumeName") is not null)
                .GroupBy(static claim => claim.Text("spec", "storageClassName"))
        )
        {
            JsonElement? storageClass =
                same.Key.Length == 0
                    ? null
                    : await cluster.TryAsync("cannot read the StorageClass", () =>
                        api.FindAsync(KubernetesResource.StorageClasses, null, same.Key, cancellationToken)
                    );
            if (storageClass?.Text("reclaimPolicy") == "Retain")
            {
                string volumes = Phrases.List([.. same.Select(static claim => claim.Text("spec", "volumeName"))]);
                copies.Add(
                    $"The StorageClass '{same.Key}' retains PersistentVolumes, so the data remains in {volumes}."
                );
            }
        }

        return copies;
    }

    // Returns what Kubernetes has not deleted yet; null if everything is deleted.
    private async Task<string?> RemainingAsync(RemovalPlan plan, CancellationToken cancellationToken)
    {
        string namespaceName = plan.Set.Namespace;
        if (!plan.KeepsPets)
        {
            IReadOnlyList<JsonElement> pods = await api.ListAsync(
                KubernetesResource.Pods,
                namespaceName,
                null,
                null,
                cancellationToken
            );
            string[] left = [.. pods.Where(pod => IsDeleted(plan, pod)).Select(KubernetesJson.Name)];
            if (left.Length > 0)
            {
                return string.Join(", ", left);
            }
        }

        foreach (RemovalTarget target in plan.Targets.Where(IsWorkload))
        {
            JsonElement? still = await api.FindAsync(target.Resource, namespaceName, target.Name, cancellationToken);
            if (still?.Uid() == target.Uid)
            {
                return $"the {target.Resource.Kind}";
            }
        }

        return null;
    }

    private static bool IsWorkload(RemovalTarget target) =>
        target.Resource == KubernetesResource.StatefulSets || target.Resource == KubernetesResource.DaemonSets;

    // Returns the objects that the module created, by their labels. So a workload is found even if its template is
    // damaged.
    private async Task<IReadOnlyList<RemovalTarget>> OwnObjectsAsync(
        string namespaceName,
        string name,
        TemplateReferences[] others,
        CancellationToken cancellationToken
    )
    {
        List<KubernetesResource> resources =
        [
            KubernetesResource.StatefulSets,
            KubernetesResource.DaemonSets,
            KubernetesResource.Services,
            KubernetesResource.ConfigMaps,
            KubernetesResource.ServiceAccounts,
        ];
        if (await api.DisruptionBudgetsAsync(cancellationToken) is { } budgets)
        {
            resources.Insert(2, budgets);
        }

        IReadOnlyList<JsonElement>[] lists = await Task.WhenAll(
            resources.Select(resource =>
                api.ListAsync(resource, namespaceName, PetSetLabels.OfAllSets, null, cancellationToken)
            )
        );

        return
        [
            .. from pair in resources.Zip(lists)
            from item in pair.Second
            where OwnObjects.BelongsTo(item, name) && !others.Any(other => other.Include(item, pair.First.Kind))
            select new RemovalTarget(pair.First, item.Name(), item.Uid()),
        ];
    }

    // Returns only Secrets that the module created.
    private async Task<IReadOnlyList<RemovalTarget>> SecretsAsync(
        string namespaceName,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    )
    {
        var targets = new List<RemovalTarget>();
        try
        {
            foreach (string secret in names)
            {
                if (
                    await api.FindAsync(KubernetesResource.Secrets, namespaceName, secret, cancellationToken)
                        is { } found
                    && PetSetLabels.IsOurs(found)
                )
                {
                    targets.Add(new RemovalTarget(KubernetesResource.Secrets, secret, found.Uid()));
                }
            }
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            cluster.OnDetail?.Invoke($"cannot check whether the set has Secrets: {exception.Message}");
        }

        return targets;
    }

    private static List<ConsulPetStep> Steps(
        List<RemovalTarget> targets,
        ObservedWorkload? workload,
        bool keepPets,
        IReadOnlyList<string> claims
    )
    {
        var steps = new List<ConsulPetStep>();
        foreach (RemovalTarget target in targets)
        {
            string reason = "created with the set";
            if (IsWorkload(target))
            {
                reason =
                    keepPets ? "its Pods continue to run"
                    : workload is null ? "stops its Pods"
                    : $"stops its {Phrases.Count(workload.Replicas, "server")}";
            }

            steps.Add(new($"delete the {target.Resource.Kind}", target.Name, reason));
        }

        foreach (string claim in claims)
        {
            steps.Add(new("delete the volume", claim, "with all its data"));
        }

        return steps;
    }
}
