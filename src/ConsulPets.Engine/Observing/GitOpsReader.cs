using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Finds the controller that applies an object from Git, and whether it reverts changes.</summary>
/// <remarks>
/// The time of an edit comes from managedFields, and covers all fields of that owner. So a change of only the labels
/// can cause one rollout.
/// </remarks>
internal sealed class GitOpsReader(KubernetesApi api)
{
    private const string ArgoNamespace = "argocd";
    private const string KustomizeGroup = "kustomize.toolkit.fluxcd.io";
    private const string HelmGroup = "helm.toolkit.fluxcd.io";

    /// <summary>Returns the controller that the labels, annotations, or field managers of an object name.</summary>
    public static GitOpsController? Marked(JsonElement item)
    {
        Dictionary<string, string> labels = item.Labels();
        string[] managers = [.. item.Items("metadata", "managedFields").Select(static entry => entry.Text("manager"))];

        // Argo CD tracks objects by an annotation or by a label. Both start with "namespace_" for an Application
        // outside its own namespace.
        string? tracking = item.Annotations().GetValueOrDefault("argocd.argoproj.io/tracking-id")
            ?? labels.GetValueOrDefault("argocd.argoproj.io/instance");
        string[]? application = tracking?.Split(':')[0].Split('_', 2);
        return labels.ContainsKey($"{HelmGroup}/name") ? Flux(GitOpsController.HelmRelease, HelmGroup)
            : labels.ContainsKey($"{KustomizeGroup}/name") || managers.Contains("kustomize-controller")
                ? Flux(GitOpsController.Kustomization, KustomizeGroup)
            : application is not null || managers.Any(IsArgo)
                ? new(
                    GitOpsController.Application,
                    application is [var namespaceName, _] ? namespaceName : null,
                    application?[^1]
                )
            : HasMark(item) ? new(GitOpsController.Unnamed, null, null)
            : null;

        GitOpsController Flux(string kind, string group) =>
            new(kind, labels.GetValueOrDefault($"{group}/namespace"), labels.GetValueOrDefault($"{group}/name"));
    }

    /// <summary>Returns the controller of a set.</summary>
    public async Task<Fact<GitOpsController>> FindAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    ) =>
        await api.FindAsync(KubernetesResource.Of(workload.Kind), workload.Namespace, workload.Name, cancellationToken)
            is { } item
            ? await FindAsync($"{workload.Kind}", item, cancellationToken)
            : new(null, null);

    /// <returns>The controller, if there is one. With a failure, it is only what the object itself shows.</returns>
    public async Task<Fact<GitOpsController>> FindAsync(
        string kind,
        JsonElement item,
        CancellationToken cancellationToken
    )
    {
        GitOpsController? marked = Marked(item) is { } found ? found with { IsHidden = HasMark(item) } : null;
        try
        {
            return new(
                marked is { Kind: GitOpsController.Kustomization or GitOpsController.HelmRelease }
                    ? await FluxAsync(marked, kind, item, cancellationToken)
                    : await ArgoAsync(marked, kind, item, cancellationToken) ?? marked,
                null
            );
        }
        catch (ConsulPetsException failure) when (!failure.EndsCommand)
        {
            return new(marked, PetSetObserver.FailureOf(failure));
        }
    }

    /// <summary>
    /// Returns when a controller last changed a configuration file of a set whose Pods wait for a rollout. Null if it
    /// never did.
    /// </summary>
    public async Task<ConfigMapChange?> SettingsAsync(JsonElement workload, CancellationToken cancellationToken)
    {
        IEnumerable<string> names = PlacementReader.Update(workload).IsOnDelete
            ? new TemplateReferences(workload).ConfigMaps
            : [];
        JsonElement?[] maps = await Task.WhenAll(
            names.Select(name =>
                api.FindAsync(KubernetesResource.ConfigMaps, workload.Namespace(), name, cancellationToken)
            )
        );
        return maps.OfType<JsonElement>().SelectMany(Changes).MaxBy(static change => change.Time);
    }

    // A file keeps an owner until another one changes it. So if this module or a person still owns it, the controller
    // has only confirmed their content.
    private static IEnumerable<ConfigMapChange> Changes(JsonElement map) =>
        from file in map.Map("data").Keys
        where Path.GetExtension(file) is ".json" or ".hcl"
        let owners = map.Items("metadata", "managedFields")
            .Where(entry => entry.Find("fieldsV1", "f:data", $"f:{file}") is not null)
            .ToArray()
        where
            owners.All(static entry =>
                entry.Text("manager") is "kustomize-controller" or "helm-controller" || IsArgo(entry.Text("manager"))
            )
        let time = owners.Min(static entry => entry.Time("time"))
        where time is not null
        select new ConfigMapChange(map.Name(), time.Value);

    private static bool HasMark(JsonElement item) => item.Annotations().ContainsKey(GitOpsController.Mark);

    public static bool IsArgo(string manager) => manager.StartsWith("argocd", StringComparison.Ordinal);

    // Argo CD does not mark an object that already equals Git, so only its Application shows it.
    private async Task<GitOpsController?> ArgoAsync(
        GitOpsController? marked,
        string kind,
        JsonElement item,
        CancellationToken cancellationToken
    )
    {
        if (
            await api.ServedAsync("argoproj.io/v1alpha1", GitOpsController.Application, cancellationToken)
            is not { } resource
        )
        {
            return null;
        }

        string? selector = marked?.Name is { } name ? $"metadata.name={name}" : null;
        IReadOnlyList<JsonElement> applications;
        try
        {
            applications = await api.ListAsync(resource, null, null, selector, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            applications = await api.ListAsync(
                resource,
                marked?.Namespace ?? ArgoNamespace,
                null,
                selector,
                cancellationToken
            );
        }

        return (
            from application in applications
            where selector is not null || IsLocal(application.Find("spec", "destination") ?? default)
            from entry in application.Items("status", "resources")
            where
                (entry.Text("kind"), entry.Text("namespace"), entry.Text("name"))
                    == (kind, item.Namespace(), item.Name())
                && !entry.Is("requiresPruning")
            select Own(
                GitOpsController.Application,
                application,
                ArgoMode(application),
                GitOpsExemptions.OfArgo(application.Items("spec", "ignoreDifferences"), kind, item)
            ) with
            {
                IsSynced = entry.Text("status") == "Synced",
            }
        ).MinBy(static controller => controller.Mode);
    }

    // One Argo CD can apply the same names to several clusters.
    private bool IsLocal(JsonElement destination) =>
        destination.Text("name") == "in-cluster"
        || (
            Uri.TryCreate(destination.Text("server"), UriKind.Absolute, out Uri? server)
            && (server.Host == "kubernetes.default.svc" || server == api.Connection.Server)
        );

    private static SyncMode ArgoMode(JsonElement application)
    {
        JsonElement? automated = application.Find("spec", "syncPolicy", "automated");
        bool isPaused =
            automated?.Find("enabled")?.ValueKind == JsonValueKind.False
            || application.Annotations().GetValueOrDefault("argocd.argoproj.io/skip-reconcile") == "true";
        return isPaused ? SyncMode.Paused
            : automated?.Is("selfHeal") == true ? SyncMode.ByItself
            : SyncMode.AtNextSync;
    }

    private async Task<GitOpsController> FluxAsync(
        GitOpsController marked,
        string kind,
        JsonElement item,
        CancellationToken cancellationToken
    )
    {
        bool isRelease = marked.Kind == GitOpsController.HelmRelease;
        (string group, string plural) = isRelease ? (HelmGroup, "helmreleases") : (KustomizeGroup, "kustomizations");
        if (
            marked is not { Namespace: { } namespaceName, Name: { } name }
            || await api.ServedVersionsAsync(group, cancellationToken) is not [var version, ..]
            || await api.FindAsync(new(group, version, plural, marked.Kind), namespaceName, name, cancellationToken)
                is not { } own
        )
        {
            return marked;
        }

        JsonElement spec = own.Find("spec") ?? default;
        bool Has(string key, string value) =>
            item.Labels()
                .Concat(item.Annotations())
                .Any(mark =>
                    mark.Key == $"{group}/{key}" && mark.Value.Equals(value, StringComparison.OrdinalIgnoreCase)
                );
        SyncMode mode =
            spec.Is("suspend") || Has("reconcile", "disabled") || Has("ssa", "Ignore") || Has("ssa", "IfNotPresent")
                ? SyncMode.Paused
            : isRelease && (spec.Text("driftDetection", "mode") != "enabled" || Has("driftDetection", "disabled"))
                ? SyncMode.AtNextSync
            : SyncMode.ByItself;
        return Own(
            marked.Kind,
            own,
            mode,
            GitOpsExemptions.OfFlux(spec.Items("ignore").Concat(spec.Items("driftDetection", "ignore")), kind, item)
        );
    }

    // With label tracking, a parent Application leaves only the label for the instance.
    private static GitOpsController Own(string kind, JsonElement own, SyncMode mode, GitOpsExemptions exemptions) =>
        new(kind, own.Namespace(), own.Name())
        {
            Mode = mode == SyncMode.ByItself && exemptions.CoverAll ? SyncMode.Unknown : mode,
            Exempt = exemptions.Writes,
            HasParent =
                own.Owners().Any()
                || own.Labels().GetValueOrDefault(PetSetLabels.Instance, own.Name()) != own.Name()
                || (Marked(own) is { Name: not null } parent && (parent.Kind, parent.Name) != (kind, own.Name())),
        };
}
