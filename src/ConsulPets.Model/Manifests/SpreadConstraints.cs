using System.Text.Json.Nodes;

namespace ConsulPets.Manifests;

/// <summary>Turns the values of -TopologySpread into the <c>topologySpreadConstraints</c> of a Pod.</summary>
internal static class SpreadConstraints
{
    /// <summary>
    /// Without <c>minDomains</c>, a single node satisfies a constraint, and an autoscaler adds none. Three domains let
    /// 3, 5, or 7 servers survive the loss of one domain, so a resize needs no other template.
    /// </summary>
    public const int DefaultMinDomains = 3;

    public static readonly IReadOnlyDictionary<string, string> KeysByShortName = new Dictionary<string, string>(
        StringComparer.OrdinalIgnoreCase
    )
    {
        ["Node"] = PlacementRules.HostnameLabel,
        ["Zone"] = PlacementRules.ZoneLabel,
    };

    /// <summary>
    /// Returns the constraints for short names and hashtables, with all defaults except the selector.
    /// </summary>
    public static JsonArray Parse(JsonArray values) => new([.. values.Select(ParseConstraint)]);

    /// <summary>Returns a change in which the constraints without a selector count the Pods of the set.</summary>
    public static TemplateChange AddSelector(TemplateChange change, JsonNode selector)
    {
        if (!change.Values.TryGetValue(PodSetting.TopologySpread, out JsonNode? value))
        {
            return change;
        }

        JsonArray constraints = value.DeepClone().AsArray();
        foreach (JsonObject constraint in constraints.OfType<JsonObject>())
        {
            constraint["labelSelector"] ??= selector.DeepClone();
        }

        return change with
        {
            Values = change.Values.SetItem(PodSetting.TopologySpread, constraints),
        };
    }

    /// <summary>Returns what a plan says about constraints that the scheduler enforces.</summary>
    public static IEnumerable<string> GetNotes(TemplateChange change)
    {
        JsonArray constraints = change.Values.GetValueOrDefault(PodSetting.TopologySpread) as JsonArray ?? [];
        if (constraints.Any(static constraint => $"{constraint!["whenUnsatisfiable"]}" == "DoNotSchedule"))
        {
            yield return "With -TopologySpread, a server stays Pending until a suitable node exists. "
                + "You need enough nodes or an autoscaler, and volumes that these nodes can use.";
        }
    }

    private static JsonObject ParseConstraint(JsonNode? value)
    {
        JsonObject constraint =
            value?.DeepClone() as JsonObject
            ?? new JsonObject { ["topologyKey"] = KeysByShortName.GetValueOrDefault($"{value}") };
        string key = $"{constraint["topologyKey"]}";
        if (key.Length == 0)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "Each value of -TopologySpread must be Node, Zone, or a hashtable with the key 'topologyKey'.",
                "For another label of the nodes, specify for example: -TopologySpread @{ topologyKey = 'rack' }",
                PodSetting.TopologySpread.Parameter
            );
        }

        constraint["topologyKey"] = KeysByShortName.GetValueOrDefault(key, key);
        constraint["maxSkew"] ??= 1;

        // A constraint that is copied from a manifest has this field, and must keep its meaning.
        if (constraint["whenUnsatisfiable"] is null)
        {
            constraint["whenUnsatisfiable"] = "DoNotSchedule";
            constraint["minDomains"] ??= DefaultMinDomains;

            // Otherwise a tainted node counts as an empty domain, and limits all other domains to one server.
            constraint["nodeTaintsPolicy"] ??= "Honor";
        }

        return constraint;
    }
}
