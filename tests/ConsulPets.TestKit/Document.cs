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
            select new NamedBlock(block.Groups["name"].Value, block.Groups["language"].Value, block.Groups["text"].Value),
        ];

    public static string ReadBlock(string path, string name) =>
        ReadBlocks(path).SingleOrDefault(block => block.Name == name)?.Text
        ?? throw new InvalidOperationException($"{path} has no block with the name '{name}'.");

    [GeneratedRegex(@"<!-- (?<name>.+) -->\n```(?<language>\w+)\n(?<text>[\s\S]*?)```", RegexOptions.CultureInvariant)]
    private static partial Regex Block();
}
