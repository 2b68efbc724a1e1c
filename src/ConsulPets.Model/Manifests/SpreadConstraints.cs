using System.Text.Json.Nodes;

namespace ConsulPets.Manifests;

/// <summary>Turns the values of -TopologySpread into the <c>topologySpreadConstraints</c> of a Pod.</summary>
internal static class SpreadConstraints
{
    /// <summary>
    /// Without <c>minDomains</c>, a single node satisfies a constraint, and an autoscaler adds none. Three domains let
    /// 3, 5, or 7 servers survive the loss of one domain.
    /// </summary>
    public const int DefaultMinDomains = 3;

    public static readonly IReadOnlyDictionary<string, string> KeysByShortName = new Dictionary<string, string>(
        StringComparer.OrdinalIgnoreCase
    )
    {
        ["Node"] = PlacementRules.HostnameLabel,
        ["Zone"] = PlacementRules.ZoneLabel,
    };

    private static readonly string[] LimitFields = ["maxSkew", "minDomains", "whenUnsatisfiable", "labelSelector"];

    /// <summary>Returns the constraints for short names and hashtables, without defaults.</summary>
    public static JsonArray Parse(JsonArray values) => new([.. values.SelectMany(SplitNames).Select(ParseConstraint)]);

    /// <summary>Returns a change whose constraints have the defaults for a set.</summary>
    /// <param name="selector">The selector of the set.</param>
    public static TemplateChange AddDefaults(
        TemplateChange change,
        JsonNode selector,
        int replicas,
        int firstOrdinal = 0
    )
    {
        if (!change.Values.TryGetValue(PodSetting.TopologySpread, out JsonNode? value))
        {
            return change;
        }

        JsonArray constraints = value.DeepClone().AsArray();
        foreach (JsonObject constraint in constraints.OfType<JsonObject>())
        {
            bool hasOwnLimits = LimitFields.Any(field => constraint[field] is not null);
            constraint["labelSelector"] ??= selector.DeepClone();
            if (!hasOwnLimits && replicas > DefaultMinDomains)
            {
                LimitToOneThird(constraint, replicas, firstOrdinal);
            }

            constraint["maxSkew"] ??= 1;

            // A constraint that is copied from a manifest has this field, and must keep its meaning.
            if (constraint["whenUnsatisfiable"] is null)
            {
                constraint["whenUnsatisfiable"] = "DoNotSchedule";
                constraint["minDomains"] ??= DefaultMinDomains;

                // Otherwise a tainted node counts as an empty domain, and limits all other domains to one server.
                constraint["nodeTaintsPolicy"] ??= "Honor";
            }
        }

        return change with
        {
            Values = change.Values.SetItem(PodSetting.TopologySpread, constraints),
        };
    }

    /// <summary>
    /// Returns a change that keeps a set's even spread over nodes. For servers that have their own nodes, the defaults
    /// for their number would replace all Pods only to weaken that spread.
    /// </summary>
    public static TemplateChange KeepNodeSpread(TemplateChange change, ObservedPlacement placement)
    {
        bool isEven = placement.Rules.Any(static rule =>
            rule is { TopologyKey: PlacementRules.HostnameLabel, MaxSkew: 1, MinDomains: DefaultMinDomains }
        );
        JsonArray constraints = change.Values[PodSetting.TopologySpread].DeepClone().AsArray();
        foreach (JsonObject constraint in constraints.OfType<JsonObject>())
        {
            if (isEven && $"{constraint["topologyKey"]}" == PlacementRules.HostnameLabel)
            {
                constraint["maxSkew"] ??= 1;
            }
        }

        return change with
        {
            Values = change.Values.SetItem(PodSetting.TopologySpread, constraints),
        };
    }

    /// <summary>Returns what a plan says about each constraint.</summary>
    public static IEnumerable<string> GetNotes(TemplateChange change)
    {
        JsonArray constraints = change.Values.GetValueOrDefault(PodSetting.TopologySpread) as JsonArray ?? [];
        foreach (JsonObject constraint in constraints.OfType<JsonObject>())
        {
            string subject = $"The topology spread over {constraint["topologyKey"]}";
            yield return $"{constraint["whenUnsatisfiable"]}" == "ScheduleAnyway"
                ? $"{subject} is a preference (ScheduleAnyway)."
                : $"{subject} is required (DoNotSchedule), so a server stays Pending until a suitable node exists. "
                    + "You need enough nodes or an autoscaler, and volumes that these nodes can use.";
        }
    }

    // With as many required domains as servers, maxSkew is a fixed limit for each domain. So no domain gets a majority,
    // and a server can return to its domain whatever happens to the others.
    private static void LimitToOneThird(JsonObject constraint, int replicas, int firstOrdinal)
    {
        int serversPerDomain = (replicas + DefaultMinDomains - 1) / DefaultMinDomains;
        constraint["maxSkew"] = serversPerDomain;
        constraint["minDomains"] = replicas;

        // A resize keeps the template, and three domains with two servers each have no room for a seventh one. That
        // server is not counted, because it makes no majority in any domain.
        if (serversPerDomain == 2)
        {
            JsonNode expressions = constraint["labelSelector"]!["matchExpressions"] ??= new JsonArray();
            JsonNode exclusion = new JsonObject
            {
                ["key"] = PlacementRules.OrdinalLabel,
                ["operator"] = "NotIn",
                ["values"] = new JsonArray(FormattableString.Invariant($"{firstOrdinal + 6}")),
            };
            expressions.AsArray().Add(exclusion);
        }
    }

    // A variable of a pipeline can hold 'Node, Zone'.
    private static IEnumerable<JsonNode?> SplitNames(JsonNode? value) =>
        value is JsonValue
            ? $"{value}".Split(',', StringSplitOptions.TrimEntries).Select(static name => (JsonNode?)name)
            : [value];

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
        return constraint;
    }
}
