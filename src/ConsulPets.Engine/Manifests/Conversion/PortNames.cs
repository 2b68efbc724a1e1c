using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Corrects the names of container ports, and references to them. A name has at most 15 characters, of a-z, 0-9, and
/// single hyphens inside, with at least one letter (RFC 6335; k8s.io/apimachinery, IsValidPortName).
/// </summary>
internal static partial class PortNames
{
    private const int MaxLength = 15;

    /// <summary>Returns the new names of invalid ports by their old names. They are unique in the Pod.</summary>
    public static IReadOnlyDictionary<string, string> NewNames(JsonElement podSpec)
    {
        string[] names =
        [
            .. podSpec
                .Items("initContainers")
                .Concat(podSpec.Items("containers"))
                .SelectMany(static container => container.Items("ports"))
                .Select(static port => port.Text("name"))
                .Where(static name => name.Length > 0),
        ];
        HashSet<string> used = [.. names.Where(IsValid)];
        var newNames = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string name in names.Where(static name => !IsValid(name)).Distinct(StringComparer.Ordinal))
        {
            string valid = Correct(name);
            string unique = valid;
            for (int number = 2; !used.Add(unique); number++)
            {
                string suffix = FormattableString.Invariant($"-{number}");
                unique = valid[..Math.Min(valid.Length, MaxLength - suffix.Length)].TrimEnd('-') + suffix;
            }

            newNames[name] = unique;
        }

        return newNames;
    }

    /// <summary>Renames the ports in a workload's containers and probes.</summary>
    public static void Convert(EditableObject item, ManifestMap podSpec)
    {
        IReadOnlyDictionary<string, string> newNames = NewNames(item.Json.PodSpec());
        foreach (string list in newNames.Count == 0 ? [] : (string[])["initContainers", "containers"])
        {
            foreach (
                (int index, ManifestMap container) in item.Maps(podSpec, list)
                    .Select(static (map, index) => (index, map))
            )
            {
                ConvertContainer(
                    item,
                    container,
                    FormattableString.Invariant($"spec.template.spec.{list}[{index}]"),
                    newNames
                );
            }
        }
    }

    /// <summary>Renames the target ports of a Service.</summary>
    public static void ConvertService(EditableObject item, IReadOnlyDictionary<string, string> newNames)
    {
        foreach (
            (int index, ManifestMap port) in item.Maps(item.MapAt("spec")!, "ports")
                .Select(static (map, index) => (index, map))
        )
        {
            Rename(
                item,
                port,
                "targetPort",
                FormattableString.Invariant($"spec.ports[{index}].targetPort"),
                newNames,
                "the port of the Pods has a new name"
            );
        }
    }

    private static void ConvertContainer(
        EditableObject item,
        ManifestMap container,
        string path,
        IReadOnlyDictionary<string, string> newNames
    )
    {
        foreach (
            (int index, ManifestMap port) in item.Maps(container, "ports").Select(static (map, index) => (index, map))
        )
        {
            string reason = "a port name has at most 15 characters, of a-z, 0-9, and '-', with at least one letter";
            Rename(item, port, "name", FormattableString.Invariant($"{path}.ports[{index}].name"), newNames, reason);
        }

        foreach (string probe in (string[])["livenessProbe", "readinessProbe", "startupProbe"])
        {
            foreach (string type in (string[])["httpGet", "tcpSocket"])
            {
                if (item.Map(container, probe) is { } map && item.Map(map, type) is { } target)
                {
                    Rename(item, target, "port", $"{path}.{probe}.{type}.port", newNames, "the port has a new name");
                }
            }
        }
    }

    private static void Rename(
        EditableObject item,
        ManifestMap map,
        string key,
        string path,
        IReadOnlyDictionary<string, string> newNames,
        string reason
    )
    {
        if (item.Scalar(map, key) is { } scalar && newNames.TryGetValue(scalar.Text, out string? name))
        {
            item.Change(scalar, path, name, reason);
        }
    }

    private static bool IsValid(string name) =>
        name.Length <= MaxLength
        && ValidName().IsMatch(name)
        && name.Any(char.IsAsciiLetterLower)
        && !name.Contains("--", StringComparison.Ordinal);

    private static string Correct(string name)
    {
        string valid = Shorten(InvalidCharacters().Replace(name.ToLowerInvariant(), "-").Trim('-'));
        return valid.Any(char.IsAsciiLetterLower) ? valid : Shorten($"port-{valid}");
    }

    private static string Shorten(string name) => name[..Math.Min(name.Length, MaxLength)].TrimEnd('-');

    [GeneratedRegex("^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", RegexOptions.CultureInvariant)]
    private static partial Regex ValidName();

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.CultureInvariant)]
    private static partial Regex InvalidCharacters();
}
