using System.IO.Enumeration;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// What a GitOps controller is told to ignore in an object. A rule that is not understood exempts nothing.
/// </summary>
/// <param name="paths">JSON pointers, expressions of jq, and field managers.</param>
internal sealed partial class GitOpsExemptions(IReadOnlyList<string> paths)
{
    public bool IsEverythingExempt =>
        paths.Any(static path => path is "" or "/spec" or ".spec" or KubernetesApi.FieldManager);

    /// <summary>The exempt parts, in the words of <see cref="GitOpsRules"/>.</summary>
    public IReadOnlyList<string> ExemptParts => [.. paths.Select(FindExemptPart).OfType<string>().Distinct()];

    /// <summary>
    /// Argo CD matches the group and the kind with wildcards. An empty group is that of Kubernetes itself, which has no
    /// workloads.
    /// </summary>
    public static GitOpsExemptions FromArgoRules(IEnumerable<JsonElement> rules, string kind, JsonElement item) =>
        FromRules(
            rules.Where(rule =>
                FileSystemName.MatchesSimpleExpression(rule.Text("group"), GetApiGroup(kind), ignoreCase: false)
                && FileSystemName.MatchesSimpleExpression(rule.Text("kind"), kind, ignoreCase: false)
                && (rule.Text("name") is "" || rule.Text("name") == item.Name())
                && (rule.Text("namespace") is "" || rule.Text("namespace") == item.Namespace())
            )
        );

    /// <summary>The target of Flux is a selector of Kustomize, with regular expressions.</summary>
    public static GitOpsExemptions FromFluxRules(IEnumerable<JsonElement> rules, string kind, JsonElement item) =>
        FromRules(
            rules.Where(rule =>
                Matches(rule.Text("target", "group"), GetApiGroup(kind))
                && Matches(rule.Text("target", "kind"), kind)
                && Matches(rule.Text("target", "name"), item.Name())
                && Matches(rule.Text("target", "namespace"), item.Namespace())
                && MatchesSelector(rule.Text("target", "labelSelector"), item.Labels())
                && MatchesSelector(rule.Text("target", "annotationSelector"), item.Annotations())
            )
        );

    private static GitOpsExemptions FromRules(IEnumerable<JsonElement> rules) =>
        new([
            .. from rule in rules
            from field in (string[])["jsonPointers", "jqPathExpressions", "managedFieldsManagers", "paths"]
            from path in rule.Texts(field)
            select path,
        ]);

    private static string GetApiGroup(string kind) => kind == "CronJob" ? "batch" : "apps";

    // One annotation of the Pods, such as restartedAt, is not the template.
    private static string? FindExemptPart(string path) =>
        path.Replace('/', '.') switch
        {
            ".spec.replicas" => GitOpsRules.Size,
            var field when field.StartsWith(".spec.updateStrategy", StringComparison.Ordinal) => GitOpsRules.Strategy,
            var field when TemplateOrImageRegex().IsMatch(field) => GitOpsRules.Template,
            _ => null,
        };

    private static bool Matches(string pattern, string value)
    {
        try
        {
            return pattern.Length == 0
                || Regex.IsMatch(
                    value,
                    $"^(?:{pattern})$",
                    RegexOptions.NonBacktracking | RegexOptions.CultureInvariant
                );
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    private static bool MatchesSelector(string selector, Dictionary<string, string> values)
    {
        string[] terms = selector.Split(',', StringSplitOptions.RemoveEmptyEntries);
        return terms.All(term => MatchesTerm(term, values));
    }

    private static bool MatchesTerm(string term, Dictionary<string, string> values) =>
        term.Split('=', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) switch
        {
            [var key] => values.ContainsKey(key),
            [var key, var value] => values.GetValueOrDefault(key) == value,
            _ => false,
        };

    [GeneratedRegex(
        @"^\.spec\.template(\.spec(\.containers(\.\d+|\[\d*\]\??|.*\.image)?)?)?$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex TemplateOrImageRegex();
}
