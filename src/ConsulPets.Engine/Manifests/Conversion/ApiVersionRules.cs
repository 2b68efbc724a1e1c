namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Converts beta versions of the kinds that accompany a set (kubernetes.io/docs/reference/using-api/deprecation-guide).
/// </summary>
internal static class ApiVersionRules
{
    public static void Convert(EditableObject item)
    {
        if (item.ApiVersion.Split('/') is not [var group, "v1alpha1" or "v1beta1" or "v1beta2" or "v2alpha1"])
        {
            return;
        }

        const string RewriteAdvice = "Rewrite the object for v1, which has other fields";
        (string? newGroup, string? advice) = (group, item.Kind) switch
        {
            ("policy", "PodDisruptionBudget") when HasEmptySelector(item) => (
                null,
                "Add a selector, because an empty one selects all Pods in policy/v1"
            ),
            ("policy", "PodDisruptionBudget") or ("batch", "CronJob") or ("rbac.authorization.k8s.io", _) => (
                group,
                null
            ),
            ("scheduling.k8s.io", "PriorityClass") or ("storage.k8s.io", "StorageClass") => (group, null),
            ("apps" or "extensions", "Deployment" or "ReplicaSet") => ("apps", null),
            ("extensions", "NetworkPolicy") => ("networking.k8s.io", null),
            ("extensions" or "policy", "PodSecurityPolicy") => (null, "Use Pod security admission instead"),
            ("extensions" or "networking.k8s.io", "Ingress") or ("apiextensions.k8s.io", _) => (null, RewriteAdvice),
            (_, "MutatingWebhookConfiguration" or "ValidatingWebhookConfiguration") => (null, RewriteAdvice),
            _ => default((string?, string?)),
        };
        const string Reason = "current versions of Kubernetes do not serve this API version";
        ManifestScalar version = item.FindScalar(item.Root, "apiVersion")!;
        if (advice is not null)
        {
            item.Warn(version, "apiVersion", $"{Reason}. {advice}");
        }
        else if (newGroup is not null)
        {
            item.Change(version, "apiVersion", $"{newGroup}/v1", Reason);
        }

        if (newGroup == "apps" && item.FindMapAt("spec", "template") is { } template)
        {
            WorkloadRules.ConvertSelector(item, item.FindMapAt("spec")!, template);
        }
    }

    private static bool HasEmptySelector(EditableObject item) =>
        item.Json.Map("spec", "selector", "matchLabels").Count == 0
        && !item.Json.Items("spec", "selector", "matchExpressions").Any();
}
