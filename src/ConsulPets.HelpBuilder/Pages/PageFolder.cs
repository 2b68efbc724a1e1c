using System.Text.RegularExpressions;
using ConsulPets.HelpBuilder.Checks;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Reads the pages of a folder. Other files, such as a README, are ignored.</summary>
internal static partial class PageFolder
{
    public static IReadOnlyList<HelpTopic> ReadTopics(string folder, ICollection<Problem> problems) =>
        Read(folder, TopicFilePattern(), problems, (path, name, text) =>
            new TopicReader(name, new BlockText(path, problems)).Read(text)
        );

    public static IReadOnlyList<HelpPage> ReadPages(
        string folder,
        IReadOnlyList<HelpParameter> sharedParameters,
        ICollection<Problem> problems
    ) =>
        Read(folder, CmdletFilePattern(), problems, (path, name, text) =>
            new PageReader(path, name, sharedParameters, problems).Read(text)
        );

    /// <summary>Returns the path of a page as problems show it.</summary>
    public static string GetPagePath(string folder, string name) =>
        Path.Combine(folder, $"{name}.md").Replace('\\', '/');

    private static List<T> Read<T>(
        string folder,
        Regex fileNamePattern,
        ICollection<Problem> problems,
        Func<string, string, string, T> parse
    )
    {
        var pages = new List<T>();
        IEnumerable<string> files = Directory
            .GetFiles(folder, "*.md")
            .Where(file => fileNamePattern.IsMatch(Path.GetFileName(file)))
            .Order(StringComparer.Ordinal);
        foreach (string file in files)
        {
            string name = Path.GetFileNameWithoutExtension(file);
            string path = GetPagePath(folder, name);
            string text = File.ReadAllText(file);
            foreach (Problem problem in LineChecks.Check(path, text))
            {
                problems.Add(problem);
            }

            pages.Add(parse(path, name, text));
        }

        return pages;
    }

    [GeneratedRegex(@"^about_\w+\.md$")]
    private static partial Regex TopicFilePattern();

    [GeneratedRegex(@"^[A-Za-z]+-[A-Za-z0-9]+\.md$")]
    private static partial Regex CmdletFilePattern();
}
