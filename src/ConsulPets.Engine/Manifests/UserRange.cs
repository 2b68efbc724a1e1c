using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// OpenShift assigns a range of users to each namespace, and its restricted policy rejects Pods with another user or
/// group.
/// </summary>
internal static class UserRange
{
    // No policy applies in these, so nothing assigns a user (OpenShift's documentation, "Default admission plugins").
    private static readonly string[] ExemptNamespaces =
    [
        "default",
        "kube-public",
        "kube-system",
        "openshift",
        "openshift-infra",
        "openshift-node",
    ];

    private static readonly (string Field, int Value)[] FixedUser =
    [
        ("runAsUser", 100),
        ("runAsGroup", 1000),
        ("fsGroup", 1000),
    ];

    /// <summary>
    /// Gives the Pods of this module their fixed user, or leaves the user to OpenShift. A user that somebody has chosen
    /// stays.
    /// </summary>
    public static void Adapt(JsonObject securityContext, bool isAssigned)
    {
        bool hasFixedUser = FixedUser.All(entry => $"{securityContext[entry.Field]}" == $"{entry.Value}");
        bool lacksUser =
            $"{securityContext["runAsNonRoot"]}" == "true"
            && FixedUser.All(entry => securityContext[entry.Field] is null);
        foreach ((string field, int value) in FixedUser)
        {
            if (isAssigned && hasFixedUser)
            {
                securityContext.Remove(field);
            }
            else if (!isAssigned && lacksUser)
            {
                securityContext[field] = value;
            }
        }
    }

    /// <summary>
    /// Returns whether a namespace has such a range. An account that cannot list namespaces still sees whether the
    /// cluster is OpenShift.
    /// </summary>
    public static async Task<bool> IsAssignedAsync(
        ClusterConnection cluster,
        string namespaceName,
        CancellationToken cancellationToken
    )
    {
        if (ExemptNamespaces.Contains(namespaceName))
        {
            return false;
        }

        IReadOnlyList<JsonElement>? namespaces = await cluster.TryAsync(
            "cannot read the namespace",
            () =>
                cluster.Api.ListAsync(
                    KubernetesResource.Namespaces,
                    null,
                    null,
                    $"metadata.name={namespaceName}",
                    cancellationToken
                ),
            ErrorId.KubernetesForbidden
        );
        if (namespaces is [var item])
        {
            bool hasRange = item.Annotations().ContainsKey("openshift.io/sa.scc.uid-range");
            bool isExempt = item.Labels().GetValueOrDefault("openshift.io/run-level") is "0" or "1";
            return hasRange && !isExempt;
        }

        var openShiftVersions = await cluster.Api.ListVersionsAsync("security.openshift.io", cancellationToken);
        return openShiftVersions.Count > 0;
    }
}
