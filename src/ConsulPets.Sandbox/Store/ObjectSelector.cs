using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Sandbox.Store;

/// <summary>
/// A label selector from a request (<c>app=consul,tier!=test,env in (a,b),!gone</c>) or from a manifest.
/// </summary>
internal sealed partial class ObjectSelector
{
    private readonly IReadOnlyList<Requirement>? requirements;

    private ObjectSelector(IReadOnlyList<Requirement>? requirements) => this.requirements = requirements;

    public static ObjectSelector Everything { get; } = new([]);

    /// <summary>Reads the selector of a request. An empty selector selects everything.</summary>
    /// <exception cref="FormatException">The text is not a selector.</exception>
    public static ObjectSelector Parse(string? text) =>
        string.IsNullOrWhiteSpace(text)
            ? Everything
            : new ObjectSelector([.. CommaOutsideParentheses().Split(text).Select(ParseRequirement)]);

    /// <summary>
    /// Reads the <c>selector</c> of a workload or a disruption budget. A missing selector selects nothing.
    /// </summary>
    public static ObjectSelector FromManifest(JsonObject? selector)
    {
        if (selector is null)
        {
            return new ObjectSelector(requirements: null);
        }

        List<Requirement> requirements = [.. ToRequirements(selector.GetStringMap("matchLabels"))];
        foreach (JsonObject expression in selector.GetObjects("matchExpressions"))
        {
            string key = expression.GetString("key") ?? string.Empty;
            requirements.Add(
                new Requirement(key, expression.GetString("operator"), [.. expression.GetStrings("values")])
            );
        }

        return new ObjectSelector(requirements);
    }

    /// <summary>Creates the selector of a Service, which requires all of the labels.</summary>
    public static ObjectSelector FromLabels(IReadOnlyDictionary<string, string> labels) =>
        new([.. ToRequirements(labels)]);

    public bool Matches(JsonObject json) =>
        requirements is { Count: 0 } || Matches(json.GetStringMap("metadata", "labels"));

    /// <summary>Returns whether an object with these labels is selected.</summary>
    public bool Matches(IReadOnlyDictionary<string, string> labels) =>
        requirements is not null && requirements.All(requirement => requirement.IsMet(labels));

    private static IEnumerable<Requirement> ToRequirements(IReadOnlyDictionary<string, string> labels) =>
        labels.Select(static label => new Requirement(label.Key, "In", [label.Value]));

    private static Requirement ParseRequirement(string text)
    {
        Match match = RequirementPattern().Match(text);
        if (!match.Success || (match.Groups["not"].Success && match.Groups["operator"].Success))
        {
            throw new FormatException($"unable to parse requirement: {text}");
        }

        string key = match.Groups["key"].Value;
        string[] values = match.Groups["values"].Value.Split(',', StringSplitOptions.TrimEntries);
        return match.Groups["operator"].Value switch
        {
            "" => new Requirement(key, match.Groups["not"].Success ? "DoesNotExist" : "Exists", []),
            "!=" or "notin" => new Requirement(key, "NotIn", values),
            _ => new Requirement(key, "In", values),
        };
    }

    [GeneratedRegex(@",(?![^(]*\))", RegexOptions.CultureInvariant)]
    private static partial Regex CommaOutsideParentheses();

    [GeneratedRegex(
        @"^\s*((?<not>!)\s*)?(?<key>[^\s!=,()]+)\s*"
            + @"((?<operator>==?|!=)(?<values>[^=,()]*)|(?<operator>\b(in|notin))\s*\((?<values>[^()]*)\))?\s*$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex RequirementPattern();

    private sealed record Requirement(string Key, string? Operator, string[] Values)
    {
        public bool IsMet(IReadOnlyDictionary<string, string> labels)
        {
            bool exists = labels.TryGetValue(Key, out string? value);
            return Operator switch
            {
                "In" => exists && Values.Contains(value),
                "NotIn" => !exists || !Values.Contains(value),
                "Exists" => exists,
                "DoesNotExist" => !exists,
                _ => false,
            };
        }
    }
}
