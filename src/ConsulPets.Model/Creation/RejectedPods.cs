using ConsulPets.Manifests;

namespace ConsulPets.Creation;

/// <summary>
/// Rules for a set whose Pods Kubernetes rejects. Creating such a set does no harm, and a script can raise the quota
/// afterwards, so the rejection is neither a refusal nor a warning.
/// </summary>
internal static class RejectedPods
{
    private const string Example =
        "-Resources @{ requests = @{ cpu = '100m'; memory = '128Mi' }; limits = @{ cpu = '1'; memory = '512Mi' } }";

    // From the admission plugin LimitRanger. The last one means that its default limit is below the request.
    private static readonly string[] LimitRangePhrases = [" usage per ", " ratio per ", ".resources."];

    /// <summary>Returns the note for a Pod that the API server has rejected in a dry run.</summary>
    /// <param name="reason">The message of the API server.</param>
    public static string DescribeRejection(string reason, bool isFromManifest) =>
        $"Kubernetes would reject the Pods: {Phrases.EndWithPeriod(reason)} {SuggestFix(reason, isFromManifest)}";

    /// <summary>Returns the note for a quota that allows one server, but not all.</summary>
    public static string DescribeQuotaShortage(string reason, int servers, bool isFromManifest) =>
        "Kubernetes would reject some Pods, because the quota is too small for all "
        + $"{Phrases.Count(servers, "server")}: {Phrases.EndWithPeriod(reason)} "
        + SuggestFix(reason, isFromManifest);

    /// <summary>
    /// Returns the change of the Pod template for a set that has no Pods; null if anything else differs. Such a set can
    /// have data, but no server can stop, and neither the image nor the configuration changes. An update cannot help,
    /// because it needs the servers.
    /// </summary>
    public static TemplateChange? FindCorrection(PetSetObservation set, IReadOnlyList<SettingDifference> differences)
    {
        if (
            set is not { Pods.Count: 0, Workload: { Replicas: > 0, Partition: 0, DeploymentTool: null } }
            || differences.Count == 0
        )
        {
            return null;
        }

        var change = new TemplateChange();
        foreach (SettingDifference difference in differences.Where(static difference => !IsSecurityContext(difference)))
        {
            PodSetting? setting = PodSetting.All.FirstOrDefault(candidate =>
                candidate.Parameter == difference.Parameter
            );
            if (setting is null || setting == PodSetting.Image || difference.Value is null)
            {
                return null;
            }

            change = change with { Values = change.Values.SetItem(setting, difference.Value) };
        }

        return change;
    }

    /// <summary>
    /// Returns whether a manifest differs in a field that PodSecurity checks, and that no parameter sets.
    /// </summary>
    public static bool IsSecurityContext(SettingDifference difference) =>
        difference.Parameter.Split(", spec.template.spec.") is [_, string path]
        && path.Contains("securityContext", StringComparison.Ordinal);

    private static string SuggestFix(string reason, bool isFromManifest)
    {
        string resources = isFromManifest ? "other resources in the manifest" : "-Resources";
        if (
            reason.Contains("must specify", StringComparison.Ordinal)
            && reason.Contains("quota: ", StringComparison.Ordinal)
        )
        {
            string values = isFromManifest
                ? "these resources in the manifest."
                : $"these values, for example: {Example}";
            return $"Run the command again with {values}";
        }

        if (reason.Contains("quota: ", StringComparison.Ordinal))
        {
            return $"Raise the quota, or run the command again with {resources}.";
        }

        if (LimitRangePhrases.Any(part => reason.Contains(part, StringComparison.Ordinal)))
        {
            return $"Change the LimitRange, or run the command again with {resources}.";
        }

        if (reason.Contains("service account", StringComparison.Ordinal))
        {
            return "The servers start after you create the service account.";
        }

        string alternative = isFromManifest
            ? "the Pod template in the manifest"
            : "run the command again with other values";
        return $"Change the policy of the namespace, or {alternative}.";
    }
}
