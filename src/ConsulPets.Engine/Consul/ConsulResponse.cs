using System.Globalization;

namespace ConsulPets.Engine.Consul;

/// <param name="IsFiltered">Whether ACLs hide a part of the response.</param>
internal sealed record ConsulResponse(int Status, byte[] Body, bool IsFiltered)
{
    /// <summary>
    /// How far the agent's clock is ahead of this machine's, if that is more than a response can take.
    /// </summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>
    /// The Raft index of the last write that can have changed the result. Null if Consul does not report one.
    /// </summary>
    public long? Index { get; init; }

    public static bool IsFilteredByAcls(HttpResponseMessage response) =>
        response.Headers.TryGetValues("X-Consul-Results-Filtered-By-ACLs", out IEnumerable<string>? values)
        && values.Contains("true");

    public static long? FindIndex(HttpResponseMessage response) =>
        response.Headers.TryGetValues("X-Consul-Index", out IEnumerable<string>? values)
        && long.TryParse(values.First(), CultureInfo.InvariantCulture, out long index)
            ? index
            : null;
}
