using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Changes the Pod template of a set that has no Pods, and nothing else, because its volumes can have data.
/// </summary>
/// <param name="liveWorkload">The StatefulSet or DaemonSet.</param>
internal sealed class PodCorrection(
    ClusterConnection cluster,
    ObservedWorkload workload,
    JsonElement liveWorkload,
    TemplateChange change
)
{
    private readonly KubernetesResource resource = KubernetesResource.FromKind(workload.Kind);

    /// <summary>
    /// The workload of a manifest, whose security contexts replace those of the set. Null to keep them.
    /// </summary>
    public JsonObject? SecurityContextSource { get; init; }

    public async Task<CreationPlan> AddToAsync(
        CreationPlan plan,
        bool isFromManifest,
        CancellationToken cancellationToken
    )
    {
        await cluster.Api.DryRunMergeAsync(
            resource,
            workload.Namespace,
            workload.Name,
            CreatePatch(),
            cancellationToken
        );
        List<string> changedSettings = [.. change.OrderedValues.Select(static entry => entry.Setting.Noun)];
        if (SecurityContextSource is not null)
        {
            changedSettings.Add("security context");
        }

        string names = string.Join(", ", changedSettings);
        var step = new ConsulPetStep($"change the {names} of", workload.Name, "no Pod exists, so no server stops");
        var admission = new AdmissionDryRun(cluster, plan.Specification, workload, isFromManifest);
        string? rejection = await admission.CheckAsync(BuildCorrectedWorkload(), plan.Objects, cancellationToken);
        return plan with { Correction = this, Steps = [.. plan.Steps, step], Rejection = rejection };
    }

    /// <summary>Returns the set with its new template.</summary>
    public async Task<ObservedWorkload> WriteAsync(CancellationToken cancellationToken)
    {
        // A new Pod changes the status of the set, and with it the version.
        JsonObject patch = CreatePatch();
        patch["metadata"] = new JsonObject { ["resourceVersion"] = liveWorkload.Text("metadata", "resourceVersion") };
        if (!await cluster.Api.TryMergeAsync(resource, workload.Namespace, workload.Name, patch, cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.PetSetChanged,
                $"'{workload.FullName}' has changed since the command read it, so its Pod template was not changed.",
                "Run the command again.",
                workload.FullName
            );
        }

        cluster.OnWritten?.Invoke($"{resource.Kind} {workload.Name}");
        return (await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken)).Workload;
    }

    private JsonObject CreatePatch() => MergePatch.Between(JsonObject.Create(liveWorkload)!, BuildCorrectedWorkload());

    private JsonObject BuildCorrectedWorkload()
    {
        JsonObject newWorkload = JsonObject.Create(liveWorkload)!.DeepClone().AsObject();
        newWorkload["spec"]!["template"] = PodTemplateEditor.Apply(
            newWorkload["spec"]!["template"]!.AsObject(),
            change
        );
        if (SecurityContextSource is null)
        {
            return newWorkload;
        }

        string[] paths =
        [
            "spec.template.spec",
            "spec.template.spec.containers[]",
            "spec.template.spec.initContainers[]",
        ];
        foreach (string path in paths)
        {
            foreach (JsonObject source in SecurityContextSource.ObjectsAt(path))
            {
                JsonObject? target = newWorkload
                    .ObjectsAt(path)
                    .FirstOrDefault(candidate => (string?)candidate["name"] == (string?)source["name"]);
                target?["securityContext"] = source["securityContext"]?.DeepClone();
            }
        }

        return newWorkload;
    }
}
