using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Contract;

/// <summary>Commands in messages and documentation.</summary>
public sealed partial class NamedCommandTests
{
    [Fact]
    public void Commands_in_messages_and_documents_exist()
    {
        HashSet<string> exported = [.. ExportedCommands.Cmdlets.Select(static cmdlet => cmdlet.Name)];
        string[] named =
        [
            .. Texts()
                .SelectMany(static file =>
                    Named()
                        .Matches(File.ReadAllText(file))
                        .Select(match => $"{match.Value} in {Path.GetFileName(file)}")
                ),
        ];
        Assert.True(named.Length > 100, $"only {named.Length} names were found");
        Assert.Empty(named.Where(name => !exported.Contains(name.Split(' ')[0])).Distinct());
    }

    private static IEnumerable<string> Texts() =>
        ((string[])["src/ConsulPets", "src/ConsulPets.Engine", "src/ConsulPets.Model", "src/ConsulPets.Sandbox"])
            .SelectMany(static folder =>
                Directory.EnumerateFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories)
            )
            .Concat(Directory.EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories))
            .Append(Repository.PathOf("README.md"))
            .Where(static file =>
                !file.Contains(
                    $"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}",
                    StringComparison.Ordinal
                )
            );

    [GeneratedRegex(@"\b[A-Z][a-z]+-(?:Consul[A-Z][A-Za-z]+|StalePet|PetSetManifest)\b", RegexOptions.CultureInvariant)]
    private static partial Regex Named();
}
