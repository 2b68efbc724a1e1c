using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Manifests;

/// <summary>What a set has, and the source of its tool does not: the values of a Helm release, for example.</summary>
/// <param name="Values">The values to set there, for example <c>server.replicas=5</c>.</param>
/// <param name="IsRead">
/// Whether the source was read. Otherwise, the values are those that this module has written.
/// </param>
/// <param name="OwnsFields">Whether this module still owns fields that it can give back.</param>
internal sealed record SourceDifferences(string Tool, IReadOnlyList<string> Values, bool IsRead, bool OwnsFields)
{
    private const string NoServers = "server.replicas=0";

    // Update-ConsulRelease refuses a suspended set.
    private const string SuspendAdvice =
        $"The release does not have {NoServers}, so 'helm upgrade' fails or starts the servers. "
        + "Before you change the release, run Resume-ConsulPetSet.";

    public bool IsOfChart { get; init; }

    /// <summary>The installed version of HashiCorp's chart. Null for another chart, or if it is unknown.</summary>
    public string? ChartVersion { get; init; }

    /// <summary>Returns what a command that causes the differences says. Null if nothing differs.</summary>
    public string? FindWarning(ObservedWorkload workload)
    {
        if (Values.Count == 0)
        {
            return null;
        }

        if (IsSuspendedRelease(workload))
        {
            return SuspendAdvice;
        }

        bool areAllAssignments = Values.All(static value => value.Contains('=', StringComparison.Ordinal));
        string? release = ReleaseAdvice.FindRelease(workload);
        if (!IsOfChart || !areAllAssignments || ChartVersion is null || release is null)
        {
            return $"When this command has succeeded, update the source of the set. {FindAdvice(workload)}";
        }

        JsonNode values = CreateHashtable();
        string command = workload.Scope.FormatCommand(
            $"Update-ConsulRelease {release} -Chart hashicorp/consul -Version {ChartVersion} -Set {values}"
        );
        return "Until the values match, the next upgrade of the release fails or reverts this change. When the change "
            + "has succeeded on all servers, set the same values in the release, and in your values file. "
            + $"For an unmodified chart, run: {command}";
    }

    /// <summary>Returns how to make the source equal to the set. Null if nothing differs.</summary>
    public string? FindAdvice(ObservedWorkload workload)
    {
        if (Values.Count == 0)
        {
            return null;
        }

        if (IsSuspendedRelease(workload))
        {
            return SuspendAdvice;
        }

        string? command = ReleaseAdvice.FindRelease(workload) is null ? null : " with Update-ConsulRelease";
        return $"In the configuration of {Tool}, set {string.Join(", ", Values)}{command}. "
            + $"Otherwise, the next update of {Tool} fails or reverts these values.";
    }

    private bool IsSuspendedRelease(ObservedWorkload workload) =>
        Values.Contains(NoServers) && ReleaseAdvice.FindRelease(workload) is not null;

    private JsonObject CreateHashtable()
    {
        var hashtable = new JsonObject();
        foreach (string assignment in Values)
        {
            string[] parts = assignment.Split('=', 2);
            bool isNumber = int.TryParse(parts[1], CultureInfo.InvariantCulture, out int number);
            hashtable[parts[0]] = isNumber ? number : parts[1];
        }

        return hashtable;
    }
}
