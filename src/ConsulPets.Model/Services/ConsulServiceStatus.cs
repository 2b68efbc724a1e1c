using Newtonsoft.Json;
using Newtonsoft.Json.Converters;

namespace ConsulPets;

/// <summary>The health of a service or an instance, from best to worst.</summary>
[JsonConverter(typeof(StringEnumConverter))]
public enum ConsulServiceStatus
{
    /// <summary>All health checks pass.</summary>
    Passing = 1,

    /// <summary>A health check is neither passing nor critical.</summary>
    Warning,

    /// <summary>A health check is critical, or half of the registration is missing.</summary>
    Critical,
}
