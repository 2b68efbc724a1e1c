using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>Describes the steps of a creation for -WhatIf.</summary>
internal static class CreationOutline
{
    public static IReadOnlyList<ConsulPetStep> DescribeSteps(
        PetSetSpecification specification,
        IReadOnlyList<ManifestObject> objects,
        IReadOnlyList<string> leftoverClaims,
        bool arePurged,
        IReadOnlyList<string> deletingClaims,
        IReadOnlyList<string> existingSecrets
    )
    {
        var steps = new List<ConsulPetStep>();
        if (arePurged)
        {
            foreach (string claim in leftoverClaims)
            {
                steps.Add(new("delete the volume", claim, "with all its data"));
            }

            foreach (string secret in leftoverClaims.Count > 0 ? existingSecrets : [])
            {
                steps.Add(new("delete the Secret", secret, "it belongs to that data"));
            }
        }

        foreach (string claim in deletingClaims)
        {
            steps.Add(new("wait for the deletion of the volume", claim, "an earlier command deletes it"));
        }

        foreach (string secret in SecretNames.GetRequired(specification.Name, specification.Security))
        {
            bool deletesData = arePurged && leftoverClaims.Count > 0;
            if (existingSecrets.Contains(secret) && !deletesData)
            {
                steps.Add(new("keep the Secret", secret, "it exists"));
            }
            else
            {
                steps.Add(new("create the Secret", secret, "no other object contains its values"));
            }
        }

        if (specification.Security.Tls)
        {
            steps.Add(new("apply the ConfigMap", SecretNames.CA(specification.Name), "the CA certificate for clients"));
        }

        foreach (ManifestObject item in objects)
        {
            bool isWorkload = item == objects[^1];
            if (isWorkload && !arePurged)
            {
                foreach (string claim in leftoverClaims)
                {
                    steps.Add(new("let Consul start on", claim, "it refuses data that is older than 7 days"));
                }
            }

            steps.Add(new($"apply the {item.Resource.Kind}", item.Json.Name(), DescribePurpose(item)));
        }

        return steps;

        string DescribePurpose(ManifestObject item) =>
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
