using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds a command in a Pod template that deletes Raft's data from a claim at each start. One that can depend on a
/// condition does not count.
/// </summary>
internal static partial class EmptyingCommand
{
    /// <summary>Returns the name of the container with that command. Null if there is none.</summary>
    public static string? ContainerIn(JsonElement spec)
    {
        JsonElement server = ConsulContainer.Find(spec);
        JsonElement[] suspects =
        [
            .. spec.Items("initContainers")
                .Prepend(server)
                .Where(static one => one.CommandLine().Contains("rm -", StringComparison.Ordinal)),
        ];
        if (suspects.Length == 0)
        {
            return null;
        }

        string raft = $"{(DataFolder.Of(server, []) ?? PetSetVolumes.DataFolder).TrimEnd('/')}/raft";
        if (
            Locate(server, raft) is not var (volume, folder)
            || spec.Items("volumes").Any(one => one.Text("name") == volume && WorkloadReader.IsTemporary(one))
        )
        {
            return null;
        }

        return (
            from container in suspects
            let script = Irrelevant().Replace(container.CommandLine(), string.Empty)
            where !Copy().IsMatch(script)
            from Match removal in Removal().Matches(Condition().Split(script)[0])
            from Capture path in removal.Groups["path"].Captures
            where
                Locate(container, path.Value) is var (name, deleted)
                && name == volume
                && DataFolder.IsIn(folder, deleted)
            select container.Text("name")
        ).FirstOrDefault();
    }

    public static bool ChoosesNodeId(JsonElement spec) =>
        spec.Items("initContainers")
            .Concat(spec.Items("containers"))
            .Any(static container => NodeId().IsMatch(container.CommandLine()));

    // Containers can mount the same volume at different paths.
    private static (string Volume, string Path)? Locate(JsonElement container, string path)
    {
        if (DataFolder.Mount(container, path) is not { } mount)
        {
            return null;
        }

        string inside = $"{mount.Text("subPath")}/{path[mount.Text("mountPath").TrimEnd('/').Length..]}";
        string[] parts = inside.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return (mount.Text("name"), "/" + string.Join('/', parts is [.. var folder, "*"] ? folder : parts));
    }

    // Comments, messages, a step that does not fail, variables, and quotes.
    [GeneratedRegex(
        """(?<!\S)#.*|\b(echo|mkdir) ("[^"]*"|'[^']*'|[^;&|\n])*(&&)?|(?<=\$)\{\w+\}|["']""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Irrelevant();

    // The script can keep the data, or bring other data.
    [GeneratedRegex(@"\b(cp +-|mv |tar |rsync |snapshot restore)", RegexOptions.CultureInvariant)]
    private static partial Regex Copy();

    [GeneratedRegex("(?<!host[-_])node[-_]id", RegexOptions.CultureInvariant)]
    private static partial Regex NodeId();

    [GeneratedRegex(
        @"\b(if|case|while|until|for|test|trap|exit|exec|printf)\s|[\[{]|&&|\|\||<<",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Condition();

    [GeneratedRegex(@"(?<![\w-])rm( +-f)? +-[a-z]*[rR][a-z]*( +(?<path>[^\s;]+))+", RegexOptions.CultureInvariant)]
    private static partial Regex Removal();
}
