using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>Adds the fields to a user's manifest that the module's commands need.</summary>
internal static class ManifestCompleter
{
    public static void Complete(IReadOnlyList<JsonObject> objects, JsonObject workload, ManifestChanges changes)
    {
        string setName = PreparedManifest.GetName(workload);
        var references = new TemplateReferences(PreparedManifest.ToElement(workload));
        foreach (JsonObject item in objects)
        {
            // Remove-ConsulPetSet deletes the labeled objects. Others in the manifest can belong to another
            // application.
            if (item == workload || references.Includes(PreparedManifest.ToElement(item)))
            {
                AddLabels(item, setName, changes);
            }

            AddProtocols(item, changes);
        }

        if (PreparedManifest.GetKind(workload) == "StatefulSet")
        {
            AddPartition(workload, changes);
        }
    }

    /// <summary>
    /// Adds the set's labels to an object, but not to its Pod template, because selectors cannot change. Existing
    /// labels stay.
    /// </summary>
    public static void AddLabels(JsonObject item, string setName, ManifestChanges changes)
    {
        JsonObject metadata = item["metadata"]!.AsObject();
        JsonObject labels = metadata["labels"] as JsonObject ?? [];
        metadata["labels"] ??= labels;
        KeyValuePair<string, string>[] missingLabels =
        [
            .. PetSetLabels.GetAll(setName).Where(label => !labels.ContainsKey(label.Key)),
        ];
        foreach ((string key, string value) in missingLabels)
        {
            labels[key] = value;
        }

        if (missingLabels.Length > 0)
        {
            changes.Add(
                item,
                "metadata.labels",
                null,
                string.Join(", ", missingLabels.Select(static label => label.Key)),
                "Remove-ConsulPetSet finds the object"
            );
        }
    }

    /// <summary>
    /// Adds the default partition to a StatefulSet. Without it, the controller of Kubernetes 1.20 recreates a deleted
    /// Pod from the old template (newVersionedStatefulSetPod).
    /// </summary>
    public static void AddPartition(JsonObject workload, ManifestChanges changes)
    {
        JsonObject strategy = workload["spec"]!["updateStrategy"] as JsonObject ?? [];
        bool isRollingUpdate = (string?)strategy["type"] is null or "" or "RollingUpdate";
        if (!isRollingUpdate || strategy["rollingUpdate"]?["partition"] is not null)
        {
            return;
        }

        JsonObject rollingUpdate = strategy["rollingUpdate"] as JsonObject ?? [];
        rollingUpdate["partition"] = 0;
        strategy["type"] = "RollingUpdate";
        strategy["rollingUpdate"] ??= rollingUpdate;
        workload["spec"]!["updateStrategy"] ??= strategy;
        changes.Add(
            workload,
            "spec.updateStrategy.rollingUpdate.partition",
            null,
            "0",
            "the default value, without which an older cluster recreates a deleted Pod from the old template"
        );
    }

    // Server-side apply identifies a port by number and protocol. Kubernetes 1.20 does not set the default protocol
    // first (kubernetes/kubernetes#92332).
    private static void AddProtocols(JsonObject item, ManifestChanges changes)
    {
        string[] paths = PreparedManifest.GetKind(item) switch
        {
            "Service" => ["spec.ports[]"],
            "StatefulSet" or "DaemonSet" or "Deployment" =>
            [
                "spec.template.spec.containers[].ports[]",
                "spec.template.spec.initContainers[].ports[]",
            ],
            _ => [],
        };
        JsonObject[] portsWithoutProtocol =
        [
            .. paths.SelectMany(item.ObjectsAt).Where(static port => port["protocol"] is null),
        ];
        foreach (JsonObject port in portsWithoutProtocol)
        {
            port["protocol"] = "TCP";
        }

        if (portsWithoutProtocol.Length > 0)
        {
            changes.Add(
                item,
                paths[0] + ".protocol",
                null,
                "TCP",
                "the default value, without which an older cluster rejects the port"
            );
        }
    }
}
