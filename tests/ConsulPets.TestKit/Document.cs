using System.Text.RegularExpressions;

namespace ConsulPets.TestKit;

/// <summary>A block of code that follows a comment with its name, such as <c>&lt;!-- restore --&gt;</c>.</summary>
public sealed record NamedBlock(string Name, string Language, string Text);

/// <summary>Reads the examples of a Markdown file. Its path starts at the root of the repository.</summary>
public static partial class Document
{
    public static NamedBlock[] ReadBlocks(string path) =>
        [
            .. from block in Block().Matches(File.ReadAllText(Repository.PathOf(path)))
            select new NamedBlock(
                block.Groups["name"].Value,
                block.Groups["language"].Value,
                block.Groups["text"].Value
            ),
        ];

    public static string ReadBlock(string path, string name) =>
        ReadBlocks(path).SingleOrDefault(block => block.Name == name)?.Text
        ?? throw new InvalidOperationException($"{path} has no block with the name '{name}'.");

    /// <summary>Returns the only example of a page that its output follows, and the lines of that output.</summary>
    public static (string Example, string[] Output) ReadSample(string path)
    {
        MatchCollection samples = Sample().Matches(File.ReadAllText(Repository.PathOf(path)));
        if (samples is not [Match sample])
        {
            throw new InvalidOperationException($"{path} must have one example with output, but has {samples.Count}.");
        }

        string[] lines = sample.Groups["output"].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return (sample.Groups["example"].Value, lines);
    }

    [GeneratedRegex(
        @"```powershell\n(?<example>[^`]+)```\n+```output\n(?<output>[^`]+)```",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Sample();

    [GeneratedRegex(@"<!-- (?<name>.+) -->\n```(?<language>\w+)\n(?<text>[\s\S]*?)```", RegexOptions.CultureInvariant)]
    private static partial Regex Block();
}
