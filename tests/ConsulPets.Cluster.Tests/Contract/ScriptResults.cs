namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The format of recordings and of the list of differences: sections with a heading in brackets, and one fact a line.
/// </summary>
internal static class ScriptResults
{
    public static Dictionary<string, string> ReadRecording(string version) =>
        Read(Releases.PathOf(version, "results.txt"));

    public static void Record(string version, Dictionary<string, string> results) =>
        File.WriteAllText(Releases.PathOf(version, "results.txt"), Format(results) + "\n");

    public static string Format(IEnumerable<KeyValuePair<string, string>> results) =>
        string.Join("\n\n", results.Select(static result => $"[{result.Key}]\n{result.Value}"));

    /// <summary>Returns the intended differences from the recordings.</summary>
    public static IEnumerable<(string Script, string Version, string Reason, string Result)> ReadDifferences() =>
        from section in Read(Releases.PathOf("differences.txt"))
        let heading = section.Key.Split(' ')
        let parts = section.Value.Split('\n', 2)
        from version in heading[1].Split(',')
        select (heading[0], version, parts[0]["because ".Length..], parts[1]);

    private static Dictionary<string, string> Read(string file) =>
        $"\n{File.ReadAllText(file)}"
            .Split("\n[")
            .Skip(1)
            .Select(static section => section.Split("]\n", 2))
            .ToDictionary(static parts => parts[0], static parts => parts[1].TrimEnd());
}
