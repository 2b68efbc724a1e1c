using System.Text;
using System.Text.Json.Nodes;
using k8s;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A ClusterRole that an administrator applies as it is, from module/rights of this or an earlier version.
/// </summary>
public sealed class ClusterRoleFile
{
    private static readonly string[] Verbs = ["get", "list", "watch", "create", "update", "patch", "delete"];

    private readonly string path;

    public ClusterRoleFile(params string[] parts) => path = Repository.PathOf(parts);

    /// <summary>What the commands ask for that change nothing.</summary>
    public static ClusterRoleFile Reader { get; } = new("module", "rights", "reader.yaml");

    /// <summary>What all commands ask for.</summary>
    public static ClusterRoleFile Operator { get; } = new("module", "rights", "operator.yaml");

    /// <summary>The rules, in JSON.</summary>
    public string Rules =>
        JsonNode.Parse(KubernetesJson.Serialize(KubernetesYaml.Deserialize<object>(Text)))!["rules"]!.ToJsonString();

    /// <summary>The file's text.</summary>
    public string Text => File.ReadAllText(path);

    /// <summary>The text before the rules.</summary>
    public string Head => Text[..(Text.IndexOf("rules:\n", StringComparison.Ordinal) + "rules:\n".Length)];

    /// <summary>The rights that it gives.</summary>
    public IReadOnlySet<Right> Rights =>
        JsonNode
            .Parse(Rules)!
            .AsArray()
            .SelectMany(static rule =>
                Values(rule, "apiGroups")
                    .SelectMany(group =>
                        Values(rule, "resources")
                            .SelectMany(resource =>
                                Values(rule, "verbs").Select(verb => new Right(group, resource, verb))
                            )
                    )
            )
            .ToHashSet();

    /// <summary>Writes other rules into the file, under the comments at its head.</summary>
    public void Write(IEnumerable<Right> rights)
    {
        var text = new StringBuilder(Head);

        // Resources of one group that are given the same verbs are one rule.
        var rules = rights
            .GroupBy(static right => (right.Group, right.Resource))
            .Select(static same =>
                (
                    same.Key.Group,
                    same.Key.Resource,
                    Verbs: string.Join(
                        ", ",
                        same.Select(static right => right.Verb)
                            .Distinct()
                            .OrderBy(static verb => Array.IndexOf(Verbs, verb))
                    )
                )
            )
            .GroupBy(static rule => (rule.Group, rule.Verbs))
            .Select(static same =>
                (
                    same.Key.Group,
                    same.Key.Verbs,
                    Resources: string.Join(
                        ", ",
                        same.Select(static rule => rule.Resource).Order(StringComparer.Ordinal)
                    )
                )
            )
            .OrderBy(static rule => rule.Group, StringComparer.Ordinal)
            .ThenBy(static rule => rule.Resources, StringComparer.Ordinal);
        foreach ((string group, string verbs, string resources) in rules)
        {
            string name = group.Length == 0 ? "\"\"" : group;
            text.Append(
                System.Globalization.CultureInfo.InvariantCulture,
                $"  - apiGroups: [{name}]\n    resources: [{resources}]\n    verbs: [{verbs}]\n"
            );
        }

        File.WriteAllText(path, text.ToString());
    }

    private static IEnumerable<string> Values(JsonNode? rule, string field) =>
        rule![field]!.AsArray().Select(static value => (string)value!);
}
