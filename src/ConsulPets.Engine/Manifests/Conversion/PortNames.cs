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
    public static IReadOnlyDictionary<string, string> ChooseNewNames(JsonElement podSpec)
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
        HashSet<string> usedNames = [.. names.Where(IsValid)];
        var newNames = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string name in names.Where(static name => !IsValid(name)).Distinct(StringComparer.Ordinal))
        {
            string validName = ToValidName(name);
            string uniqueName = validName;
            for (int number = 2; usedNames.Contains(uniqueName); number++)
            {
                string suffix = FormattableString.Invariant($"-{number}");
                uniqueName = validName[..Math.Min(validName.Length, MaxLength - suffix.Length)].TrimEnd('-') + suffix;
            }

            usedNames.Add(uniqueName);
            newNames[name] = uniqueName;
        }

        return newNames;
    }

    /// <summary>Renames the ports in a workload's containers and probes.</summary>
    public static void Convert(EditableObject item, ManifestMap podSpec)
    {
        IReadOnlyDictionary<string, string> newNames = ChooseNewNames(item.Json.PodSpec());
        if (newNames.Count == 0)
        {
            return;
        }

        foreach (string field in (string[])["initContainers", "containers"])
        {
            ManifestMap[] containers = item.GetMaps(podSpec, field);
            for (int index = 0; index < containers.Length; index++)
            {
                ConvertContainer(
                    item,
                    containers[index],
                    FormattableString.Invariant($"spec.template.spec.{field}[{index}]"),
                    newNames
                );
            }
        }
    }

    /// <summary>Renames the target ports of a Service.</summary>
    public static void ConvertService(EditableObject item, IReadOnlyDictionary<string, string> newNames)
    {
        ManifestMap[] ports = item.GetMaps(item.FindMapAt("spec")!, "ports");
        for (int index = 0; index < ports.Length; index++)
        {
            Rename(
                item,
                ports[index],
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
        ManifestMap[] ports = item.GetMaps(container, "ports");
        for (int index = 0; index < ports.Length; index++)
        {
            string reason = "a port name has at most 15 characters, of a-z, 0-9, and '-', with at least one letter";
            Rename(
                item,
                ports[index],
                "name",
                FormattableString.Invariant($"{path}.ports[{index}].name"),
                newNames,
                reason
            );
        }

        foreach (string probe in (string[])["livenessProbe", "readinessProbe", "startupProbe"])
        {
            foreach (string type in (string[])["httpGet", "tcpSocket"])
            {
                if (item.FindMap(container, probe) is { } map && item.FindMap(map, type) is { } target)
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
        if (item.FindScalar(map, key) is { } scalar && newNames.TryGetValue(scalar.Text, out string? name))
        {
            item.Change(scalar, path, name, reason);
        }
    }

    private static bool IsValid(string name) =>
        name.Length <= MaxLength
        && ValidNamePattern().IsMatch(name)
        && name.Any(char.IsAsciiLetterLower)
        && !name.Contains("--", StringComparison.Ordinal);

    private static string ToValidName(string name)
    {
        string validName = Shorten(InvalidCharactersPattern().Replace(name.ToLowerInvariant(), "-").Trim('-'));
        return validName.Any(char.IsAsciiLetterLower) ? validName : Shorten($"port-{validName}");
    }

    private static string Shorten(string name) => name[..Math.Min(name.Length, MaxLength)].TrimEnd('-');

    [GeneratedRegex("^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", RegexOptions.CultureInvariant)]
    private static partial Regex ValidNamePattern();

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.CultureInvariant)]
    private static partial Regex InvalidCharactersPattern();
}
