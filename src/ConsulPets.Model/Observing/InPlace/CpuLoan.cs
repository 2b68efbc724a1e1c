using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>The CPU of a container, as the API server writes it.</summary>
internal sealed record CpuAmounts(string? Limit, string? Request)
{
    public static CpuAmounts From(JsonNode resources) =>
        new((string?)resources["limits"]?["cpu"], (string?)resources["requests"]?["cpu"]);

    /// <summary>Returns a copy of the resources of a container with these amounts.</summary>
    public JsonObject ApplyTo(JsonNode resources)
    {
        JsonObject result = resources.DeepClone().AsObject();
        Set("limits", Limit);
        Set("requests", Request);
        return result;

        void Set(string field, string? amount)
        {
            if (amount is not null)
            {
                result[field] ??= new JsonObject();
                result[field]!["cpu"] = amount;
            }
        }
    }
}

/// <summary>
/// The CPU that a server gets for its restart in place. It is an annotation of the Pod, which is written before the
/// resize, and removed after the Pod has its own amounts again.
/// </summary>
internal sealed record CpuLoan(CpuAmounts Own, CpuAmounts Lent)
{
    public const string AnnotationName = "consulpets.io/cpu-loan";

    /// <summary>Keeps a loan out of <see cref="ObservedPod.ResourcesChanged"/>.</summary>
    public const string FieldManager = "consulpets-cpu-loan";

    /// <summary>
    /// Returns the resources of a container without the loan. Null if they do not have it, or if somebody else has
    /// changed the CPU since.
    /// </summary>
    public JsonObject? RemoveFrom(JsonNode resources) =>
        CpuAmounts.From(resources) == Lent ? Own.ApplyTo(resources) : null;
}
