using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A script in tests/released/scripts. Its first line says how it runs, for example <c># Since 0.3, as reader, in
/// GitHub</c>.
/// </summary>
internal sealed partial record ReleasedScript(
    string Name,
    Version Since,
    string Account,
    string Runner,
    bool HasArgoCD,
    string Body
)
{
    /// <summary>All scripts, in the order in which they run.</summary>
    public static IReadOnlyList<ReleasedScript> All { get; } =
    [.. Directory.GetFiles(Releases.PathOf("scripts")).Order(StringComparer.Ordinal).Select(Read)];

    public string Location => Releases.PathOf("scripts", $"{Name}.ps1");

    /// <summary>The scripts from number 60 on are rollouts, which the tier "ci" leaves out.</summary>
    public bool RestartsServers => string.CompareOrdinal(Name, "60") >= 0;

    public static IEnumerable<ReleasedScript> ListForVersion(string version) =>
        All.Where(script => script.Since <= Version.Parse(version));

    private static ReleasedScript Read(string file)
    {
        string[] lines = File.ReadAllLines(file);
        Match header = HeaderPattern().Match(lines[0]);
        Assert.True(header.Success, $"The first line of {file} does not match {HeaderPattern()}");
        return new(
            Path.GetFileNameWithoutExtension(file),
            Version.Parse(header.Groups["since"].Value),
            header.Groups["account"].Value,
            header.Groups["system"].Value,
            header.Groups["argo"].Success,
            string.Join('\n', lines[1..])
        );
    }

    [GeneratedRegex(
        "^# Since (?<since>[0-9.]+), as (?<account>reader|auditor|operator|cleaner)(, "
            + "in (?<system>GitHub|Azure))?(?<argo>, with Argo CD)?$"
    )]
    private static partial Regex HeaderPattern();
}
