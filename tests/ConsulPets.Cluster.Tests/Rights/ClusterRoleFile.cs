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

    /// <summary>The permissions that the read-only commands need.</summary>
    public static ClusterRoleFile Reader { get; } = new("module", "rights", "reader.yaml");

    /// <summary>The permissions that all commands need.</summary>
    public static ClusterRoleFile Operator { get; } = new("module", "rights", "operator.yaml");

    /// <summary>The rules, in JSON.</summary>
    public string Rules =>
        JsonNode.Parse(KubernetesJson.Serialize(KubernetesYaml.Deserialize<object>(Text)))!["rules"]!.ToJsonString();

    /// <summary>The file's text.</summary>
    public string Text => File.ReadAllText(path);

    /// <summary>The text before the rules.</summary>
    public string Head => Text[..(Text.IndexOf("rules:\n", StringComparison.Ordinal) + "rules:\n".Length)];

    /// <summary>The permissions that the role grants.</summary>
    public IReadOnlySet<Right> Rights
    {
        get
        {
            IEnumerable<Right> rights =
                from rule in JsonNode.Parse(Rules)!.AsArray()
                from apiGroup in ReadValues(rule, "apiGroups")
                from resource in ReadValues(rule, "resources")
                from verb in ReadValues(rule, "verbs")
                select new Right(apiGroup, resource, verb);
            return rights.ToHashSet();
        }
    }

    /// <summary>Writes other rules into the file, under the comments at its head.</summary>
    public void Write(IEnumerable<Right> rights)
    {
        var text = new StringBuilder(Head);

        // Resources of one group that are given the same verbs are one rule.
        var rules = rights
            .GroupBy(static right => (right.Group, right.Resource))
            .GroupBy(
                static resourceRights => (resourceRights.Key.Group, Verbs: JoinVerbs(resourceRights)),
                static resourceRights => resourceRights.Key.Resource
            )
            .Select(static names => (names.Key.Group, names.Key.Verbs, Resources: JoinResources(names)))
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

    private static string JoinVerbs(IEnumerable<Right> rights)
    {
        IEnumerable<string> verbs = rights.Select(static right => right.Verb).Distinct();
        return string.Join(", ", verbs.OrderBy(static verb => Array.IndexOf(Verbs, verb)));
    }

    private static string JoinResources(IEnumerable<string> resources) =>
        string.Join(", ", resources.Order(StringComparer.Ordinal));

    private static IEnumerable<string> ReadValues(JsonNode? rule, string field) =>
        rule![field]!.AsArray().Select(static value => (string)value!);
}
