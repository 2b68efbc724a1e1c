using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Changes the Pod template of a set that has no Pods, and nothing else, because its volumes can have data.
/// </summary>
/// <param name="live">The StatefulSet or DaemonSet.</param>
internal sealed class PodCorrection(
    ClusterConnection cluster,
    ObservedWorkload workload,
    JsonElement live,
    TemplateChange change
)
{
    private readonly KubernetesResource resource = KubernetesResource.Of(workload.Kind);

    /// <summary>
    /// The workload of a manifest, whose security contexts replace those of the set. Null to keep them.
    /// </summary>
    public JsonObject? Secured { get; init; }

    public async Task<CreationPlan> AddToAsync(
        CreationPlan plan,
        bool isFromManifest,
        CancellationToken cancellationToken
    )
    {
        await cluster.Api.TryOutMergeAsync(resource, workload.Namespace, workload.Name, Patch(), cancellationToken);
        string names = string.Join(
            ", ",
            change.Ordered.Select(static part => part.Setting.Noun).Concat(Secured is null ? [] : ["security context"])
        );
        return plan with
        {
            Correction = this,
            Steps = [.. plan.Steps, new($"change the {names} of", workload.Name, "no Pod exists, so no server stops")],
            Rejection = await new AdmissionTrial(cluster, plan.Specification, workload, isFromManifest).NoteAsync(
                Corrected(),
                plan.Objects,
                cancellationToken
            ),
        };
    }

    /// <summary>Returns the set with its new template.</summary>
    public async Task<ObservedWorkload> WriteAsync(CancellationToken cancellationToken)
    {
        // A new Pod changes the status of the set, and with it the version.
        JsonObject patch = Patch();
        patch["metadata"] = new JsonObject { ["resourceVersion"] = live.Text("metadata", "resourceVersion") };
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

    private JsonObject Patch() => MergePatch.Between(JsonObject.Create(live)!, Corrected());

    private JsonObject Corrected()
    {
        JsonObject corrected = JsonObject.Create(live)!.DeepClone().AsObject();
        corrected["spec"]!["template"] = PodTemplateEditor.Apply(corrected["spec"]!["template"]!.AsObject(), change);
        foreach (
            string path in (string[])
                ["spec.template.spec", "spec.template.spec.containers[]", "spec.template.spec.initContainers[]"]
        )
        {
            foreach (JsonObject source in Secured?.ObjectsAt(path) ?? [])
            {
                JsonObject? target = corrected
                    .ObjectsAt(path)
                    .FirstOrDefault(one => (string?)one["name"] == (string?)source["name"]);
                target?["securityContext"] = source["securityContext"]?.DeepClone();
            }
        }

        return corrected;
    }
}
