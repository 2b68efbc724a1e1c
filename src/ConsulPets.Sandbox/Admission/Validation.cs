using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Admission;

/// <summary>
/// Refuses the invalid objects that users of the module are most likely to send: bad names, labels, and amounts,
/// missing parts, and changes of immutable fields. A real cluster refuses more.
/// </summary>
internal static partial class Validation
{
    private const string NameRule =
        "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.'";
    private const string KeyRule = "name part must consist of alphanumeric characters, '-', '_' or '.'";
    private const string ValueRule =
        "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.'";
    private const string AmountRule =
        "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

    private static readonly string[] MutableFields =
    [
        "replicas",
        "ordinals",
        "template",
        "updateStrategy",
        "persistentVolumeClaimRetentionPolicy",
        "minReadySeconds",
    ];

    private static readonly string ImmutableRule =
        $"updates to statefulset spec for fields other than '{string.Join("', '", MutableFields)}' are forbidden";

    /// <summary>Returns the problems of an object that already has its defaults.</summary>
    public static IReadOnlyList<FieldProblem> Problems(ResourceKind kind, JsonObject json, JsonObject? live)
    {
        List<FieldProblem> problems = [.. Metadata(kind, json)];
        JsonObject? spec = json.Part("spec");
        switch (kind.Kind)
        {
            case "Pod":
                problems.AddRange(PodSpec(spec, "spec"));
                break;
            case "StatefulSet" or "DaemonSet":
                problems.AddRange(Workload(spec, live.Part("spec"), kind == ResourceKinds.StatefulSets));
                break;
            case "Service"
                when spec.Text("clusterIP") != "None"
                    && spec.Text("type") != "ExternalName"
                    && !spec.Items("ports").Any():
                problems.Add(Required("spec.ports"));
                break;
            case "PersistentVolumeClaim":
                problems.AddRange(Amounts(spec, "spec"));
                break;
        }

        return problems;
    }

    private static IEnumerable<FieldProblem> Metadata(ResourceKind kind, JsonObject json)
    {
        string name = json.Text("metadata", "name") ?? string.Empty;
        bool isRight =
            kind.Group == ResourceKinds.Roles.Group ? !name.Contains('/', StringComparison.Ordinal)
            : kind == ResourceKinds.Services ? HostForm().IsMatch(name)
            : name.Length <= 253 && SubdomainForm().IsMatch(name);
        IEnumerable<FieldProblem> problems = Labels(json.Map("metadata", "labels"), "metadata.labels");
        return isRight ? problems : problems.Prepend(Invalid("metadata.name", name, NameRule));
    }

    private static IEnumerable<FieldProblem> Labels(IReadOnlyDictionary<string, string> labels, string path)
    {
        foreach ((string key, string value) in labels)
        {
            if (!LabelKeyForm().IsMatch(key))
            {
                yield return Invalid(path, key, KeyRule);
            }

            if (!LabelValueForm().IsMatch(value))
            {
                yield return Invalid(path, value, ValueRule);
            }
        }
    }

    private static IEnumerable<FieldProblem> Workload(JsonObject? spec, JsonObject? live, bool isStatefulSet)
    {
        IReadOnlyDictionary<string, string> labels = spec.Map("template", "metadata", "labels");
        if (spec.Part("selector") is not { Count: > 0 } selector)
        {
            yield return Required("spec.selector");
        }
        else if (!ObjectSelector.OfManifest(selector).Matches(labels))
        {
            yield return Invalid(
                "spec.template.metadata.labels",
                string.Join(',', labels.Keys),
                "`selector` does not match template `labels`"
            );
        }

        if (live is not null && !JsonNode.DeepEquals(spec?["selector"], live["selector"]))
        {
            yield return Invalid(
                "spec.selector",
                spec?["selector"]?.ToJsonString() ?? string.Empty,
                "field is immutable"
            );
        }
        else if (live is not null && isStatefulSet && !JsonNode.DeepEquals(Immutable(spec), Immutable(live)))
        {
            yield return new FieldProblem("FieldValueForbidden", "spec", $"Forbidden: {ImmutableRule}");
        }

        foreach (
            FieldProblem problem in Labels(labels, "spec.template.labels")
                .Concat(PodSpec(spec.Part("template", "spec"), "spec.template.spec"))
        )
        {
            yield return problem;
        }
    }

    private static JsonObject Immutable(JsonObject? spec) =>
        new(
            (spec ?? [])
                .Where(static field => !MutableFields.Contains(field.Key))
                .Select(static field => KeyValuePair.Create(field.Key, field.Value?.DeepClone()))
        );

    private static IEnumerable<FieldProblem> PodSpec(JsonObject? spec, string path)
    {
        if (!spec.Items("containers").Any())
        {
            yield return Required($"{path}.containers");
        }

        foreach ((int index, JsonObject container) in spec.Items("containers").Index())
        {
            string place = FormattableString.Invariant($"{path}.containers[{index}]");
            foreach (string field in (string[])["name", "image"])
            {
                if (container.Text(field) is null or "")
                {
                    yield return Required($"{place}.{field}");
                }
            }

            foreach (FieldProblem problem in Amounts(container, place))
            {
                yield return problem;
            }
        }
    }

    private static IEnumerable<FieldProblem> Amounts(JsonObject? json, string path) =>
        from part in (string[])["requests", "limits"]
        from amount in json.Map("resources", part)
        where !AmountForm().IsMatch(amount.Value)
        select Invalid($"{path}.resources.{part}[{amount.Key}]", amount.Value, AmountRule);

    private static FieldProblem Required(string field) => new("FieldValueRequired", field, "Required value");

    private static FieldProblem Invalid(string field, string value, string rule) =>
        new("FieldValueInvalid", field, $"Invalid value: \"{value}\": {rule}");

    [GeneratedRegex(
        @"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex SubdomainForm();

    [GeneratedRegex(
        @"^[a-z]([-a-z0-9]{0,61}[a-z0-9])?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex HostForm();

    [GeneratedRegex(
        @"^([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LabelKeyForm();

    [GeneratedRegex(
        @"^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LabelValueForm();

    [GeneratedRegex(
        @"^[+-]?[0-9]*\.?[0-9]+([numkMGTPE]|[KMGTPE]i|[eE][+-]?[0-9]+)?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex AmountForm();
}
