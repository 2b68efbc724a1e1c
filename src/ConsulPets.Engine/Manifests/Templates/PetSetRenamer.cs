using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Renames a manifest's set. It renames all objects whose name is the old name or starts with it and a hyphen, and
/// every reference to them. Labels whose value is the old name get the new one, so that two sets from one manifest can
/// share a namespace.
/// </summary>
internal sealed partial class PetSetRenamer(
    IReadOnlyList<JsonObject> objects,
    string oldName,
    string newName,
    ManifestChanges changes
)
{
    // Fields with the name of another object, and its kind.
    private static readonly Dictionary<string, string> References = new(StringComparer.Ordinal)
    {
        ["serviceName"] = "Service",
        ["serviceAccountName"] = "ServiceAccount",
        ["serviceAccount"] = "ServiceAccount",
        ["secretName"] = "Secret",
        ["claimName"] = "PersistentVolumeClaim",
        [SecretNames.TokenAnnotation] = "Secret",
        [SecretNames.CAAnnotation] = "ConfigMap",
    };

    // Fields whose child "name" is the name of another object.
    private static readonly Dictionary<string, string> NamedReferences = new(StringComparer.Ordinal)
    {
        ["configMap"] = "ConfigMap",
        ["configMapRef"] = "ConfigMap",
        ["configMapKeyRef"] = "ConfigMap",
        ["secret"] = "Secret",
        ["secretRef"] = "Secret",
        ["secretKeyRef"] = "Secret",
        ["imagePullSecrets"] = "Secret",
        ["secrets"] = "Secret",
        ["service"] = "Service",
    };

    private readonly Dictionary<(string Kind, string Name), string> newNames = objects
        .Select(static item => (Kind: PreparedManifest.GetKind(item), Name: PreparedManifest.GetName(item)))
        .Where(item => item.Name == oldName || item.Name.StartsWith(oldName + "-", StringComparison.Ordinal))
        .Distinct()
        .ToDictionary(static item => item, item => newName + item.Name[oldName.Length..]);

    public void Rename()
    {
        foreach (JsonObject item in objects)
        {
            string name = PreparedManifest.GetName(item);
            if (newNames.TryGetValue((PreparedManifest.GetKind(item), name), out string? replacement))
            {
                item["metadata"]!["name"] = replacement;
                changes.Add(item, "metadata.name", name, replacement, "-Name");
            }

            foreach ((string key, JsonNode? value) in item.ToArray())
            {
                if (key is not ("data" or "stringData" or "binaryData"))
                {
                    RenameReferences(value, key, string.Empty);
                }
            }

            if (PreparedManifest.GetKind(item) == "ConfigMap" && item["data"] is JsonObject files)
            {
                RenameJoinSettings(item, files);
            }
        }
    }

    private void RenameReferences(JsonNode? node, string key, string parentKey)
    {
        switch (node)
        {
            case JsonObject map:
                RenameReferencesInMap(map, key);
                break;
            case JsonArray list when key is "args" or "command":
                RenameJoinArguments(list);
                break;
            case JsonArray list when key == "values" && parentKey == "matchExpressions":
                for (int index = 0; index < list.Count; index++)
                {
                    if (list[index]?.ToString() == oldName)
                    {
                        list[index] = newName;
                    }
                }

                break;
            case JsonArray list:
                foreach (JsonNode? item in list)
                {
                    RenameReferences(item, key, parentKey);
                }

                break;
        }
    }

    private void RenameReferencesInMap(JsonObject map, string key)
    {
        // A reference with a kind, for example the subject of a RoleBinding.
        string? kind = map["kind"]?.ToString();
        string? name = map["name"]?.ToString();
        if (kind is not null && name is not null && newNames.TryGetValue((kind, name), out string? replacement))
        {
            map["name"] = replacement;
        }

        foreach ((string childKey, JsonNode? value) in map.ToArray())
        {
            if (value is not JsonValue scalar || !scalar.TryGetValue(out string? text))
            {
                RenameReferences(value, childKey, key);
            }
            else if (FindNewValue(map, childKey, key, text) is { } newValue)
            {
                map[childKey] = newValue;
            }
        }
    }

    private string? FindNewValue(JsonObject map, string key, string parentKey, string text)
    {
        if (parentKey is "labels" or "matchLabels" or "selector")
        {
            // On the objects themselves, this label is the application, and the instance is the set.
            bool isApplication =
                key == "app.kubernetes.io/name"
                && map.ContainsKey("app.kubernetes.io/instance")
                && map.Root["metadata"]?["labels"] == map;
            return text == oldName && !isApplication ? newName : null;
        }

        string? kind = key == "name" ? NamedReferences.GetValueOrDefault(parentKey) : References.GetValueOrDefault(key);
        return kind is null ? null : newNames.GetValueOrDefault((kind, text));
    }

    // The address can be part of the option, the next argument, or in a shell script.
    private void RenameJoinArguments(JsonArray arguments)
    {
        bool isHost = false;
        for (int index = 0; index < arguments.Count; index++)
        {
            string text = $"{arguments[index]}";
            string replacement = isHost ? RenameHost(text) : JoinOptionPattern().Replace(text, RenameHostInOption);
            isHost = text.TrimStart('-') is "retry-join" or "join" && text.StartsWith('-');
            if (replacement != text)
            {
                arguments[index] = replacement;
            }
        }
    }

    // The configuration files can be JSON or HCL.
    private void RenameJoinSettings(JsonObject item, JsonObject files)
    {
        foreach ((string file, JsonNode? content) in files.ToArray())
        {
            string text = $"{content}";
            string replacement = JoinSettingPattern().Replace(text, RenameHostsInSetting);
            if (replacement != text)
            {
                files[file] = replacement;
                changes.Add(
                    item,
                    $"data['{file}'].retry_join",
                    oldName,
                    newName,
                    "-Name, so that the servers do not join the other set"
                );
            }
        }
    }

    private string RenameHostInOption(Match option) =>
        option.Groups["head"].Value + RenameHost(option.Groups["host"].Value);

    private string RenameHostsInSetting(Match setting) =>
        QuotedValuePattern().Replace(setting.Value, host => $"\"{RenameHost(host.Groups["host"].Value)}\"");

    // Renames a Service's host name, which can have a server's name before it, and a domain and a port after it.
    private string RenameHost(string host)
    {
        int portStart = host.IndexOf(':', StringComparison.Ordinal);
        string[] labels = (portStart < 0 ? host : host[..portStart]).Split('.');
        bool startsWithPodName =
            labels.Length > 1
            && labels[0].StartsWith(oldName + "-", StringComparison.Ordinal)
            && labels[0][(oldName.Length + 1)..].All(char.IsAsciiDigit);
        int serviceIndex = startsWithPodName ? 1 : 0;
        if (!newNames.TryGetValue(("Service", labels[serviceIndex]), out string? replacement))
        {
            return host;
        }

        labels[serviceIndex] = replacement;
        if (startsWithPodName)
        {
            labels[0] = newName + labels[0][oldName.Length..];
        }

        return string.Join('.', labels) + (portStart < 0 ? string.Empty : host[portStart..]);
    }

    [GeneratedRegex(
        """(?<![\w-])(?<head>--?(retry-)?join(-wan)?(=|[ \t]+)["']?)(?<host>[^\s"'\\;|&]+)""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex JoinOptionPattern();

    [GeneratedRegex(
        """(?<!\w)(retry|start)_join(_wan)?"?\s*[=:]\s*(\[[^\]]*\]|"[^"]*")""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex JoinSettingPattern();

    // A colon follows the quoted name of the setting itself.
    [GeneratedRegex(
        """(?<!\w)"(?<host>[^"]*)"(?!\s*:)""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex QuotedValuePattern();
}
