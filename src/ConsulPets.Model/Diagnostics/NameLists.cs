namespace ConsulPets.Diagnostics;

/// <summary>The names that a finding lists in its text and in its target.</summary>
internal static class NameLists
{
    public static string[] GetNames(this IEnumerable<ObservedPod> pods) => [.. pods.Select(static pod => pod.Name)];

    public static string[] GetNames(this IEnumerable<ObservedMember> members) =>
        [.. members.Select(static member => member.Name)];

    public static string[] GetNames(this IEnumerable<ObservedClaim> claims) =>
        [.. claims.Select(static claim => claim.Name)];

    public static string[] GetNames(this IEnumerable<ObservedServer> servers) =>
        [.. servers.Select(static server => server.Pod)];

    public static string[] GetNames(this IEnumerable<ObservedLoad> loads) => [.. loads.Select(static load => load.Pod)];

    public static string[] GetNames(this IEnumerable<ConsulPetSetCheck> checks) =>
        [.. checks.Select(static check => check.Name)];

    public static string FormatNames(this IEnumerable<ObservedPod> pods) => Phrases.List(pods.GetNames());
}
