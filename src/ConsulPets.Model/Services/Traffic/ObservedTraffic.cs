using System.Net;
using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>The parameters that allow Test-ConsulService to run something in a Pod.</summary>
/// <param name="Caller">The Pod of -FromPod.</param>
internal sealed record TrafficRequest(bool IsDeep, NamedPod? Caller);

/// <param name="Consul">Null without -Pod and -Deep.</param>
internal sealed record TrafficResults(
    TrafficPlan Plan,
    Result<ObservedTraffic> Service,
    Result<ConsulAddressTraffic>? Consul
);

/// <summary>What a Pod has found when it resolved names and opened connections.</summary>
internal sealed record ObservedTraffic(TrafficOrigin Origin, IReadOnlyDictionary<TrafficTarget, TrafficResult> Results)
{
    public bool Resolves(TrafficTarget target) => Results[target].Addresses.Count > 0;
}

/// <param name="Address">Null if none was found that can be tried.</param>
/// <param name="Alternative">A Service of the servers. Null if none was found.</param>
internal sealed record ConsulAddressTraffic(
    ConfiguredAddress? Address,
    TrafficTarget? Alternative,
    ObservedTraffic Traffic
);

/// <summary>The address that an application has for Consul.</summary>
/// <param name="Setting">The variable or the option that contains it.</param>
internal sealed record ConfiguredAddress(string Setting, TrafficTarget Target)
{
    /// <summary>Whether the setting has only a host, so that the application can use another port.</summary>
    public bool IsPortGuessed { get; init; }
}

/// <summary>The Pod that connects.</summary>
/// <param name="Caller">Null for a short-lived Pod in the namespace of the servers.</param>
/// <param name="Obstacle">Why a short-lived Pod has replaced the caller.</param>
internal sealed record TrafficOrigin(NamedPod? Caller, string? Obstacle = null)
{
    /// <summary>Whether a proxy in this Pod can accept connections to any address.</summary>
    public bool HasSidecar { get; init; }

    /// <summary>Whether the caller has a DNS server on loopback, which the short-lived Pod does not have.</summary>
    public bool LacksResolver { get; init; }

    /// <summary>A policy that blocks the caller which this Pod has replaced.</summary>
    public NetworkPolicy? BlockingPolicy { get; init; }

    /// <summary>Whether policies that were not read, or not fully evaluated, can block that caller.</summary>
    public bool HasUncheckedPolicies { get; init; }

    public bool IsTemporary => Caller is null || Obstacle is not null;

    public override string ToString() => IsTemporary ? "a short-lived Pod" : Caller!.FullName;
}

/// <param name="Port">0 to only resolve the host.</param>
internal sealed record TrafficTarget(string Host, int Port = 0)
{
    /// <summary>A name that the DNS of each cluster has.</summary>
    public static TrafficTarget ClusterName { get; } = new("kubernetes.default.svc");

    /// <summary>Whether no program can take the host for an option, a path, or a variable.</summary>
    public bool IsValid =>
        Host is [not '-', ..]
        && Host.Length <= 254
        && Host.All(IsHostCharacter)
        && Port is >= 0 and <= IPEndPoint.MaxPort;

    /// <summary>Whether the address leads each Pod to itself.</summary>
    public bool IsLoopback =>
        Host is "localhost" or "0.0.0.0" or "::"
        || (IPAddress.TryParse(Host, out IPAddress? address) && IPAddress.IsLoopback(address));

    public override string ToString() => Port == 0 ? Host : NetworkAddress.Join(Host, Port);

    private static bool IsHostCharacter(char character) =>
        char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_' or ':';
}

internal sealed record TrafficResult(TrafficOutcome Outcome, IReadOnlyList<string> Addresses);

/// <summary>The script traffic.sh prints these names.</summary>
internal enum TrafficOutcome
{
    Unknown,
    NotResolved,
    Resolved,
    Connected,
    Refused,
    TimedOut,
    Unreachable,
}
