using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>Describes the steps of a creation for -WhatIf.</summary>
internal static class CreationOutline
{
    public static IReadOnlyList<ConsulPetStep> Of(
        PetSetSpecification specification,
        IReadOnlyList<ManifestObject> objects,
        IReadOnlyList<string> leftovers,
        bool arePurged,
        IReadOnlyList<string> deleting,
        IReadOnlyList<string> secrets
    )
    {
        var steps = new List<ConsulPetStep>();
        foreach (string claim in arePurged ? leftovers : [])
        {
            steps.Add(new("delete the volume", claim, "with all its data"));
        }

        foreach (string claim in deleting)
        {
            steps.Add(new("wait for the deletion of the volume", claim, "an earlier command deletes it"));
        }

        foreach (string secret in SecretNames.Needed(specification.Name, specification.Security))
        {
            bool isKept = secrets.Contains(secret) && !(arePurged && leftovers.Count > 0);
            steps.Add(
                new(
                    isKept ? "keep the Secret" : "create the Secret",
                    secret,
                    isKept ? "it exists" : "no other object contains its values"
                )
            );
        }

        if (specification.Security.Tls)
        {
            steps.Add(new("apply the ConfigMap", SecretNames.CA(specification.Name), "the CA certificate for clients"));
        }

        foreach (ManifestObject item in objects)
        {
            foreach (string claim in item == objects[^1] && !arePurged ? leftovers : [])
            {
                steps.Add(new("let Consul start on", claim, "it refuses data that is older than 7 days"));
            }

            steps.Add(new($"apply the {item.Resource.Kind}", item.Json.Name(), Reason(item)));
        }

        return steps;

        string Reason(ManifestObject item) =>
            item.Resource.Kind switch
            {
                "StatefulSet" or "DaemonSet" =>
                    $"{Phrases.Count(specification.Replicas, "server")}, {specification.Image}",
                "ConfigMap" => "the servers' configuration",
                "PodDisruptionBudget" => "limits evictions to one server at a time",
                "ServiceAccount" => "the Pods' account, without access rights",
                "Service" => "names and addresses",
                _ => "from the manifest",
            };
    }
}
