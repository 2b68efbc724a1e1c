using Newtonsoft.Json;
using Newtonsoft.Json.Converters;

namespace ConsulPets;

/// <summary>The result of a check, from the least to the most severe.</summary>
[JsonConverter(typeof(StringEnumConverter))]
public enum CheckResult
{
    /// <summary>
    /// The check does not apply, for example because the servers do not use TLS, or a permission is missing.
    /// </summary>
    Skipped = 1,

    /// <summary>No problem was found.</summary>
    Passed,

    /// <summary>The pet set works, but the next failure, drain, or rollout can cause a problem.</summary>
    Warning,

    /// <summary>The check lacks data, for example because no server responds.</summary>
    Unknown,

    /// <summary>Something does not work.</summary>
    Failed,
}
