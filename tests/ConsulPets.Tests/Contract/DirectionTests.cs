using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Contract;

/// <summary>The folders of the Model and the Engine are features. A folder has the same name in both.</summary>
public sealed partial class DirectionTests
{
    // Every command needs these to see a set and to change it.
    private static readonly string[] Shared = ["Changing", "Consul", "Errors", "Kubernetes", "Observing"];

    private static readonly ILookup<string, string> Imports = new[] { "ConsulPets.Model", "ConsulPets.Engine" }
        .SelectMany(static project => Directory.GetDirectories(Repository.PathOf("src", project)))
        .SelectMany(static folder =>
            Directory
                .EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
                .SelectMany(static file => Import().Matches(File.ReadAllText(file)))
                .Select(import => (Folder: Path.GetFileName(folder), Imported: import.Groups["folder"].Value))
        )
        .Where(static import => import.Folder != import.Imported)
        .Distinct()
        .ToLookup(static import => import.Folder, static import => import.Imported);

    [Fact]
    public void Shared_folders_import_no_feature() =>
        Assert.All(Shared, static folder =>
            Assert.True(
                !Imports[folder].Except(Shared).Any(),
                $"{folder} imports {string.Join(", ", Imports[folder].Except(Shared))}"
            )
        );

    [Fact]
    public void No_feature_imports_one_that_imports_it()
    {
        string[] features = [.. Imports.Select(static folder => folder.Key).Except(Shared)];
        Assert.True(features.Length > 5);
        Assert.All(features, static feature => Assert.Null(Circle([feature])));
    }

    // Returns the imports that lead back to the first folder.
    private static string? Circle(string[] path) =>
        Imports[path[^1]]
            .Except(Shared)
            .Select(next =>
                next == path[0] ? string.Join(" -> ", path.Append(next))
                : path.Contains(next) ? null
                : Circle([.. path, next])
            )
            .FirstOrDefault(static circle => circle is not null);

    [GeneratedRegex(
        @"^using (?:static )?ConsulPets\.(?:Engine\.)?(?<folder>\w+)",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex Import();
}
