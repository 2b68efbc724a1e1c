using System.Globalization;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;

namespace ConsulPets;

/// <summary>The severity of a line in a log.</summary>
[JsonConverter(typeof(StringEnumConverter))]
public enum ConsulLogLevel
{
    /// <summary>The most detailed level.</summary>
    Trace = 1,

    /// <summary>Details such as each request.</summary>
    Debug,

    /// <summary>Normal operation.</summary>
    Info,

    /// <summary>A possible problem.</summary>
    Warning,

    /// <summary>A failure.</summary>
    Error,
}

/// <summary>One line in the log of a server.</summary>
public sealed record ConsulPetLogEntry : ClusterObject
{
    /// <summary>When the line was written, in local time.</summary>
    public DateTime Time { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name of the server's Pod.</summary>
    public required string Pet { get; init; }

    /// <summary>The container that wrote the line.</summary>
    public required string Container { get; init; }

    /// <summary>The severity. A line without one continues the previous line, and has its level.</summary>
    public ConsulLogLevel Level { get; init; } = ConsulLogLevel.Info;

    /// <summary>
    /// The part of Consul, for example <c>agent.server.raft</c>, or the name of another container. Can be empty.
    /// </summary>
    public string Component { get; init; } = string.Empty;

    /// <summary>The text, with its fields as <c>name=value</c>.</summary>
    public string Message { get; init; } = string.Empty;

    /// <summary>Returns one line for a file or for Select-String.</summary>
    /// <returns>Time, server, level, component, and message.</returns>
    public override string ToString()
    {
        string prefix = Component.Length > 0 ? $"{Component}: " : string.Empty;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Time:yyyy-MM-dd'T'HH:mm:ss.fffK} {Pet} {Level} {prefix}{Message}"
        );
    }
}
