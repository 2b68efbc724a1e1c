using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Admission;

/// <summary>
/// Refuses the invalid objects that users of the module are most likely to send: bad names, labels, and quantities,
/// missing parts, and changes of immutable fields. A real cluster refuses more.
/// </summary>
internal static partial class Validation
{
    private const string NameRule =
        "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.'";
    private const string KeyRule = "name part must consist of alphanumeric characters, '-', '_' or '.'";
    private const string ValueRule =
        "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.'";
    private const string QuantityRule =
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
    public static IReadOnlyList<FieldProblem> FindProblems(ResourceKind kind, JsonObject json, JsonObject? live)
    {
        List<FieldProblem> problems = [.. CheckMetadata(kind, json)];
        JsonObject? spec = json.GetObject("spec");
        switch (kind.Kind)
        {
            case "Pod":
                problems.AddRange(CheckPodSpec(spec, "spec"));
                break;
            case "StatefulSet" or "DaemonSet":
                problems.AddRange(CheckWorkload(spec, live.GetObject("spec"), kind == ResourceKinds.StatefulSets));
                break;
            case "Service" when NeedsPorts(spec) && !spec.GetObjects("ports").Any():
                problems.Add(CreateRequiredProblem("spec.ports"));
                break;
            case "PersistentVolumeClaim":
                problems.AddRange(CheckQuantities(spec, "spec"));
                break;
        }

        return problems;
    }

    private static bool NeedsPorts(JsonObject? serviceSpec) =>
        serviceSpec.GetString("clusterIP") != "None" && serviceSpec.GetString("type") != "ExternalName";

    private static IEnumerable<FieldProblem> CheckMetadata(ResourceKind kind, JsonObject json)
    {
        string name = json.GetString("metadata", "name") ?? string.Empty;
        IEnumerable<FieldProblem> problems = CheckLabels(json.GetStringMap("metadata", "labels"), "metadata.labels");
        return IsValidName(kind, name)
            ? problems
            : problems.Prepend(CreateInvalidProblem("metadata.name", name, NameRule));
    }

    private static bool IsValidName(ResourceKind kind, string name)
    {
        if (kind.Group == ResourceKinds.Roles.Group)
        {
            return !name.Contains('/', StringComparison.Ordinal);
        }

        if (kind == ResourceKinds.Services)
        {
            return DnsLabelPattern().IsMatch(name);
        }

        return name.Length <= 253 && SubdomainPattern().IsMatch(name);
    }

    private static IEnumerable<FieldProblem> CheckLabels(IReadOnlyDictionary<string, string> labels, string path)
    {
        foreach ((string key, string value) in labels)
        {
            if (!LabelKeyPattern().IsMatch(key))
            {
                yield return CreateInvalidProblem(path, key, KeyRule);
            }

            if (!LabelValuePattern().IsMatch(value))
            {
                yield return CreateInvalidProblem(path, value, ValueRule);
            }
        }
    }

    private static IEnumerable<FieldProblem> CheckWorkload(JsonObject? spec, JsonObject? liveSpec, bool isStatefulSet)
    {
        IReadOnlyDictionary<string, string> labels = spec.GetStringMap("template", "metadata", "labels");
        if (spec.GetObject("selector") is not { Count: > 0 } selector)
        {
            yield return CreateRequiredProblem("spec.selector");
        }
        else if (!ObjectSelector.FromManifest(selector).Matches(labels))
        {
            yield return CreateInvalidProblem(
                "spec.template.metadata.labels",
                string.Join(',', labels.Keys),
                "`selector` does not match template `labels`"
            );
        }

        if (liveSpec is not null && !JsonNode.DeepEquals(spec?["selector"], liveSpec["selector"]))
        {
            yield return CreateInvalidProblem(
                "spec.selector",
                spec?["selector"]?.ToJsonString() ?? string.Empty,
                "field is immutable"
            );
        }
        else if (
            liveSpec is not null
            && isStatefulSet
            && !JsonNode.DeepEquals(CopyImmutableFields(spec), CopyImmutableFields(liveSpec))
        )
        {
            yield return new FieldProblem("FieldValueForbidden", "spec", $"Forbidden: {ImmutableRule}");
        }

        IEnumerable<FieldProblem> labelProblems = CheckLabels(labels, "spec.template.labels");
        IEnumerable<FieldProblem> podProblems = CheckPodSpec(spec.GetObject("template", "spec"), "spec.template.spec");
        foreach (FieldProblem problem in labelProblems.Concat(podProblems))
        {
            yield return problem;
        }
    }

    private static JsonObject CopyImmutableFields(JsonObject? spec) =>
        new(
            (spec ?? [])
                .Where(static field => !MutableFields.Contains(field.Key))
                .Select(static field => KeyValuePair.Create(field.Key, field.Value?.DeepClone()))
        );

    private static IEnumerable<FieldProblem> CheckPodSpec(JsonObject? spec, string path)
    {
        if (!spec.GetObjects("containers").Any())
        {
            yield return CreateRequiredProblem($"{path}.containers");
        }

        foreach ((int index, JsonObject container) in spec.GetObjects("containers").Index())
        {
            string containerPath = FormattableString.Invariant($"{path}.containers[{index}]");
            foreach (string field in (string[])["name", "image"])
            {
                if (container.GetString(field) is null or "")
                {
                    yield return CreateRequiredProblem($"{containerPath}.{field}");
                }
            }

            foreach (FieldProblem problem in CheckQuantities(container, containerPath))
            {
                yield return problem;
            }
        }
    }

    private static IEnumerable<FieldProblem> CheckQuantities(JsonObject? json, string path)
    {
        foreach (string section in (string[])["requests", "limits"])
        {
            foreach ((string resource, string quantity) in json.GetStringMap("resources", section))
            {
                if (!Quantities.IsValid(quantity))
                {
                    yield return CreateInvalidProblem(
                        $"{path}.resources.{section}[{resource}]",
                        quantity,
                        QuantityRule
                    );
                }
            }
        }
    }

    private static FieldProblem CreateRequiredProblem(string field) =>
        new("FieldValueRequired", field, "Required value");

    private static FieldProblem CreateInvalidProblem(string field, string value, string rule) =>
        new("FieldValueInvalid", field, $"Invalid value: \"{value}\": {rule}");

    [GeneratedRegex(
        @"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex SubdomainPattern();

    [GeneratedRegex(
        @"^[a-z]([-a-z0-9]{0,61}[a-z0-9])?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex DnsLabelPattern();

    [GeneratedRegex(
        @"^([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LabelKeyPattern();

    [GeneratedRegex(
        @"^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LabelValuePattern();
}
