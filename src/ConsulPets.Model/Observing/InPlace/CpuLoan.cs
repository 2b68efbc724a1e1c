using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>
/// The CPU that a server gets for its restart in place. It is an annotation of the Pod, which is written before the
/// resize, and removed after the Pod has its own amounts again.
/// </summary>
/// <param name="Amount">The CPU during the restart, as the API server writes it.</param>
/// <param name="Limit">The Pod's own limit.</param>
/// <param name="Request">The Pod's own request. Null if the request stays.</param>
internal sealed record CpuLoan(string Amount, string Limit, string? Request)
{
    public const string AnnotationName = "consulpets.io/cpu-loan";

    /// <summary>Keeps a loan out of <see cref="ObservedPod.ResourcesChanged"/>.</summary>
    public const string FieldManager = "consulpets-cpu-loan";

    /// <summary>Returns the resources of a container with the loan.</summary>
    public JsonObject AddTo(JsonObject resources) =>
        Replace(Replace(resources, "limits", Limit, Amount), "requests", Request, Amount);

    /// <summary>
    /// Returns the resources of a container without the loan. An amount that somebody else has set stays.
    /// </summary>
    public JsonObject RemoveFrom(JsonObject resources) =>
        Replace(Replace(resources, "limits", Amount, Limit), "requests", Amount, Request);

    private static JsonObject Replace(JsonObject resources, string field, string? before, string? after)
    {
        JsonObject result = resources.DeepClone().AsObject();
        if (before is not null && after is not null && (string?)result[field]?["cpu"] == before)
        {
            result[field]!["cpu"] = after;
        }

        return result;
    }
}
