using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>An object that is deleted before Helm runs, because Helm can only create it again.</summary>
internal sealed record Replacement(PlannedObject Object, string Reason);

/// <summary>Finds what would make Helm fail halfway or delete data, and what can be removed from its way.</summary>
/// <param name="allowsDataLoss">Whether Helm may delete a definition that has objects.</param>
internal sealed class ReleaseObstacles(
    ClusterConnection cluster,
    InstalledRelease release,
    ReleaseTarget target,
    bool allowsDataLoss
)
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(1);

    private readonly ReleaseHistory history = release.History;

    /// <returns>The objects to delete first, and what the user must know about the definitions.</returns>
    /// <exception cref="ConsulPetsException">ReleaseRejected, DataWouldBeLost, and others.</exception>
    public async Task<(Replacement[] Replacements, string[] Risks)> CheckAsync(
        IReadOnlyList<PlannedObject> objects,
        CancellationToken cancellationToken
    )
    {
        var replacements = new List<Replacement>();
        var refusals = new List<PlannedObject>();
        foreach (PlannedObject item in objects)
        {
            if (FindReplacementReason(item) is { } reason)
            {
                replacements.Add(new Replacement(item, reason));
            }
            else if (IsInTheWay(item))
            {
                throw ReleaseRules.RefuseRunningJob(item.Name, item.Namespace).ToException(history.FullName);
            }
            else if (item.Refusal is not null && !IsResolvedByRelease(item, objects))
            {
                refusals.Add(item);
            }
        }

        if (refusals.Count > 0)
        {
            throw CreateRejection(refusals);
        }

        return ([.. replacements], await CheckDefinitionsAsync(objects, replacements, cancellationToken));
    }

    /// <summary>Refuses to delete a definition that has objects, because Kubernetes deletes them with it.</summary>
    /// <returns>The objects that the user has allowed Helm to delete.</returns>
    public async Task<string[]> CheckDefinitionsAsync(
        IEnumerable<PlannedObject> objects,
        IEnumerable<Replacement> replacements,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<PlannedObject> definitions = objects
            .Where(item => item.IsDeleted || IsEmptiedByHook(item))
            .Concat(replacements.Select(static replacement => replacement.Object))
            .Where(static item => item.Kind == PlannedObject.DefinitionKind);
        var risks = new List<string>();
        foreach (PlannedObject definition in definitions)
        {
            string[] names = await ListObjectsAsync(definition.Live!.Value, cancellationToken);
            if (names.Length == 0)
            {
                continue;
            }

            if (definition.Target is not null)
            {
                throw ReleaseRules.RefuseStoredVersion(definition.Name, names).ToException(history.FullName);
            }

            if (!allowsDataLoss)
            {
                PlanRefusal refusal = ReleaseRules.RefuseDeletion(
                    definition.Name,
                    names,
                    target.RollbackTo is not null,
                    canKeep: !IsEmptiedByHook(definition)
                );
                throw refusal.ToException(history.FullName);
            }

            risks.Add(
                $"Kubernetes deletes these objects with the definition '{definition.Name}': {Phrases.List(names)}."
            );
        }

        return [.. risks];
    }

    /// <summary>Deletes an object, and waits until it is gone.</summary>
    public async Task DeleteAsync(PlannedObject item, CancellationToken cancellationToken)
    {
        await cluster.Api.DeleteAsync(item.Resource, item.Namespace, item.Name, null, cancellationToken);
        cluster.OnWritten?.Invoke($"Delete {item}");
        var waiter = new ClusterWaiter(cluster.Clock, DeletionTimeout)
        {
            OnWaiting = cluster.OnWaiting,
            PollInterval = static () => TimeSpan.FromMilliseconds(200),
        };
        await waiter.WaitAsync(
            async () =>
                await cluster.Api.FindAsync(item.Resource, item.Namespace, item.Name, cancellationToken) is null
                    ? null
                    : $"deleting the {item}",
            _ => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                $"Kubernetes has not deleted the {item}.",
                "Check its finalizers, then retry.",
                history.FullName
            )
            {
                HasCause = true,
            },
            cancellationToken
        );
    }

    /// <summary>Returns a note for each definition that Helm cannot change back afterward.</summary>
    public static IEnumerable<string> DescribeNewVersions(IEnumerable<PlannedObject> objects) =>
        from item in objects
        where item is { Kind: PlannedObject.DefinitionKind, Original: not null, Result: not null }
        let newVersions = FindDroppedVersions(item.Result!.Value, item.Original!)
        where newVersions.Length > 0
        select $"The definition '{item.Name}' stores the new version {Phrases.List(newVersions)}. "
            + "You can then roll back only while that definition has no objects.";

    public static bool HasEnded(JsonElement job) =>
        job.Condition("Complete").Text("status") == "True" || job.Condition("Failed").Text("status") == "True";

    // HashiCorp's chart has a hook that deletes the objects of a feature that is turned off. Its role names their
    // kinds.
    private bool IsEmptiedByHook(PlannedObject item) =>
        item is { Kind: PlannedObject.DefinitionKind, Original: not null, Target: null, Live: { } live }
        && target.Hooks.Any(hook =>
            hook.Kind == "ClusterRole"
            && hook.Manifest.Contains("delete", StringComparison.Ordinal)
            && hook.Manifest.Contains(live.Text("spec", "names", "plural"), StringComparison.Ordinal)
        );

    // The Jobs of HashiCorp's chart can be repeated. One that has ended would not run again.
    private string? FindReplacementReason(PlannedObject item)
    {
        if (item is not { Live: { } live, Target: { } manifest })
        {
            return null;
        }

        if (item.Kind == PlannedObject.DefinitionKind)
        {
            return FindDroppedVersions(live, manifest) is [_, ..] versions
                ? $"it has no objects, and Helm cannot remove its stored version {Phrases.List(versions)}"
                : null;
        }

        bool isJob = item.Kind == KubernetesResource.Jobs.Kind;
        bool isLeftOver = IsInTheWay(item) || (isJob && item is { IsFromChart: true, Hook: null } && HasEnded(live));
        bool canRepeat = !isJob || item.IsFromChart || HasEnded(live);
        return isLeftOver && canRepeat ? "it is left from an earlier run of Helm, which creates it again" : null;
    }

    // A Job cannot be changed, and Helm creates each hook anew.
    private bool IsInTheWay(PlannedObject item)
    {
        if (item is not { Live: not null, Target: not null })
        {
            return false;
        }

        bool isJob = item.Kind == KubernetesResource.Jobs.Kind;
        if (item.Hook is not { DeletePolicies: var policies })
        {
            return isJob && item.Refusal?.Request?.Message.Contains("immutable", StringComparison.Ordinal) is true;
        }

        bool isDeletedByHelm = policies.Count == 0 || policies.Contains("before-hook-creation");
        return !isDeletedByHelm && (isJob || !target.IsAppliedByServer);
    }

    // An object can need one that Helm creates first, or a field that its definition gets first.
    private static bool IsResolvedByRelease(PlannedObject item, IReadOnlyList<PlannedObject> objects)
    {
        IEnumerable<string> createdNames = objects
            .Where(static other => other.IsCreated)
            .Select(static other => other.Name);
        bool hasNewDefinition = objects.Any(other =>
            other is { Kind: PlannedObject.DefinitionKind, Target: not null }
            && other.Name == item.Resource.QualifiedName
            && !JsonNode.DeepEquals(other.Original?["spec"], other.Target["spec"])
        );
        bool isAboutSchema = item.Refusal!.ErrorId == ErrorId.KubernetesInvalid;
        return KubernetesErrors.IsAboutMissing(item.Refusal, createdNames) || (hasNewDefinition && isAboutSchema);
    }

    private static string[] FindDroppedVersions(JsonElement definition, JsonObject manifest)
    {
        IEnumerable<string> versions = manifest
            .ObjectsAt("spec.versions[]")
            .Select(static version => $"{version["name"]}");
        return [.. definition.Texts("status", "storedVersions").Except(versions)];
    }

    private ConsulPetsException CreateRejection(List<PlannedObject> refusals)
    {
        PlannedObject first = refusals[0];
        ConsulPetsException refusal = first.Refusal!;
        string message = $"Kubernetes would refuse the {first}: {target.HideSecrets(refusal.Request!.Message)}";
        if (refusals.Count > 1)
        {
            message +=
                $" It would also refuse: {Phrases.List([.. refusals.Skip(1).Select(static item => $"{item}")])}.";
        }

        Advice advice = refusal.ErrorId switch
        {
            ErrorId.KubernetesForbidden => refusal.Advice,
            ErrorId.FieldConflict or ErrorId.OwnFieldConflict => ReleaseRules.AdviseOnConflict(
                target.RollbackTo is not null
            ),
            _ when first.Is(release.Servers) && DescribeOtherVolumes(first) is { } volumeAdvice => volumeAdvice,
            _ => ReleaseRules.AdviseOnRejection(target.RollbackTo is not null),
        };
        ErrorId errorId = refusal.ErrorId == ErrorId.KubernetesForbidden ? refusal.ErrorId : ErrorId.ReleaseRejected;
        return new ConsulPetsException(errorId, message, advice, history.FullName);
    }

    private static Advice? DescribeOtherVolumes(PlannedObject servers)
    {
        if (servers is not { Live: { } live, Target: { } manifest })
        {
            return null;
        }

        string present = ServerVolumes.Describe(JsonObject.Create(live)!);
        string desired = ServerVolumes.Describe(manifest);
        return present == desired ? null : ReleaseRules.AdviseOnVolumes(present, desired);
    }

    private async Task<string[]> ListObjectsAsync(JsonElement definition, CancellationToken cancellationToken)
    {
        JsonElement version = definition.Items("spec", "versions").FirstOrDefault(static item => item.Is("served"));
        var resource = new KubernetesResource(
            definition.Text("spec", "group"),
            version.Text("name"),
            definition.Text("spec", "names", "plural"),
            definition.Text("spec", "names", "kind")
        );
        var names = new List<string>();
        await cluster.Api.ForEachAsync(
            resource,
            null,
            null,
            null,
            onlyMetadata: true,
            item => names.Add($"{item.Namespace()}/{item.Name()}".TrimStart('/')),
            cancellationToken
        );
        return [.. names];
    }
}
