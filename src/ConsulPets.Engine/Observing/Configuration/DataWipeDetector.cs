using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds a command in a Pod template that deletes Raft's data from a claim at each start. One that can depend on a
/// condition does not count.
/// </summary>
internal static partial class DataWipeDetector
{
    /// <summary>Returns the name of the container with that command. Null if there is none.</summary>
    public static string? FindWipingContainer(JsonElement spec)
    {
        JsonElement server = ConsulContainer.Find(spec);
        JsonElement[] candidates =
        [
            .. spec.Items("initContainers")
                .Prepend(server)
                .Where(static container => container.CommandLine().Contains("rm -", StringComparison.Ordinal)),
        ];
        if (candidates.Length == 0)
        {
            return null;
        }

        string dataFolder = DataFolder.Find(server, []) ?? PetSetVolumes.DataFolder;
        if (FindInVolume(server, $"{dataFolder.TrimEnd('/')}/raft") is not { } raft)
        {
            return null;
        }

        if (
            spec.Items("volumes")
                .Any(volume => volume.Text("name") == raft.Volume && WorkloadReader.IsTemporary(volume))
        )
        {
            return null;
        }

        foreach (JsonElement container in candidates)
        {
            if (AlwaysDeletes(container, raft.Volume, raft.Path))
            {
                return container.Text("name");
            }
        }

        return null;
    }

    private static bool AlwaysDeletes(JsonElement container, string volume, string folder)
    {
        string script = IgnoredTextRegex().Replace(container.CommandLine(), string.Empty);
        if (CopyRegex().IsMatch(script))
        {
            return false;
        }

        string unconditionalPart = ConditionRegex().Split(script)[0];
        foreach (Match removal in RemovalRegex().Matches(unconditionalPart))
        {
            foreach (Capture path in removal.Groups["path"].Captures)
            {
                if (FindInVolume(container, path.Value) is not { } target)
                {
                    continue;
                }

                if (target.Volume == volume && DataFolder.IsIn(folder, target.Path))
                {
                    return true;
                }
            }
        }

        return false;
    }

    public static bool ChoosesNodeId(JsonElement spec) =>
        spec.Items("initContainers")
            .Concat(spec.Items("containers"))
            .Any(static container => NodeIdRegex().IsMatch(container.CommandLine()));

    // Containers can mount the same volume at different paths.
    private static (string Volume, string Path)? FindInVolume(JsonElement container, string path)
    {
        if (DataFolder.FindMount(container, path) is not { } mount)
        {
            return null;
        }

        string mountPath = mount.Text("mountPath").TrimEnd('/');
        string pathInVolume = $"{mount.Text("subPath")}/{path[mountPath.Length..]}";
        string[] parts = pathInVolume.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (parts is [.., "*"])
        {
            parts = parts[..^1];
        }

        return (mount.Text("name"), "/" + string.Join('/', parts));
    }

    // Comments, messages, a step that does not fail, variables, and quotes.
    [GeneratedRegex(
        """(?<!\S)#.*|\b(echo|mkdir) ("[^"]*"|'[^']*'|[^;&|\n])*(&&)?|(?<=\$)\{\w+\}|["']""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex IgnoredTextRegex();

    // The script can keep the data, or bring other data.
    [GeneratedRegex(@"\b(cp +-|mv |tar |rsync |snapshot restore)", RegexOptions.CultureInvariant)]
    private static partial Regex CopyRegex();

    [GeneratedRegex("(?<!host[-_])node[-_]id", RegexOptions.CultureInvariant)]
    private static partial Regex NodeIdRegex();

    [GeneratedRegex(
        @"\b(if|case|while|until|for|test|trap|exit|exec|printf)\s|[\[{]|&&|\|\||<<",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ConditionRegex();

    [GeneratedRegex(@"(?<![\w-])rm( +-f)? +-[a-z]*[rR][a-z]*( +(?<path>[^\s;]+))+", RegexOptions.CultureInvariant)]
    private static partial Regex RemovalRegex();
}
