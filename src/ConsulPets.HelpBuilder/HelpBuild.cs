using System.Text;
using ConsulPets.HelpBuilder.Checks;
using ConsulPets.HelpBuilder.Cmdlets;
using ConsulPets.HelpBuilder.Maml;
using ConsulPets.HelpBuilder.Pages;

namespace ConsulPets.HelpBuilder;

/// <summary>Builds the files that Get-Help reads, or reports the problems of the pages.</summary>
/// <param name="assembly">The assembly with the cmdlets.</param>
/// <param name="docs">The folder with the about topics, and with the pages of the cmdlets in 'cmdlets'.</param>
/// <param name="output">The folder that Get-Help searches: 'en-US' beside the manifest.</param>
/// <param name="references">Folders and assemblies with the types that the cmdlets use.</param>
internal sealed class HelpBuild(string assembly, string docs, string output, IReadOnlyList<string> references)
{
    public const int SuccessExitCode = 0;
    public const int ProblemsExitCode = 1;
    public const int CannotRunExitCode = 2;

    /// <summary>Returns the exit code.</summary>
    public int Run(TextWriter log, TextWriter errors)
    {
        try
        {
            return Build(log, errors);
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            string advice =
                exception is FileNotFoundException ? " Add a missing assembly to the references." : string.Empty;
            errors.WriteLine($"error: {exception.Message}{advice}");
            return CannotRunExitCode;
        }
    }

    private int Build(TextWriter log, TextWriter errors)
    {
        IReadOnlyList<CmdletDeclaration> cmdlets = CmdletAssembly.Read(assembly, references);
        var problems = new List<Problem>();
        IReadOnlyList<HelpTopic> topics = PageFolder.ReadTopics(docs, problems);
        string pageFolder = Path.Combine(docs, "cmdlets");
        IReadOnlyList<HelpPage> pages = PageFolder.ReadPages(
            pageFolder,
            [.. topics.SelectMany(topic => topic.Parameters)],
            problems
        );
        problems.AddRange(PairChecks.Check(cmdlets, pages, pageFolder));
        Dictionary<string, HelpPage> pagesByName = pages.ToDictionary(page => page.Name, StringComparer.Ordinal);
        (CmdletDeclaration Cmdlet, HelpPage Page)[] pairs =
        [
            .. cmdlets
                .Where(cmdlet => pagesByName.ContainsKey(cmdlet.Name))
                .Select(cmdlet => (cmdlet, pagesByName[cmdlet.Name])),
        ];
        problems.AddRange(pairs.SelectMany(pair => PageChecks.Check(pair.Cmdlet, pair.Page)));
        if (problems.Count > 0)
        {
            IEnumerable<Problem> sortedProblems = problems
                .OrderBy(problem => problem.Path, StringComparer.Ordinal)
                .ThenBy(problem => problem.Line);
            foreach (Problem problem in sortedProblems)
            {
                errors.WriteLine(problem);
            }

            return ProblemsExitCode;
        }

        Directory.CreateDirectory(output);
        WriteIfChanged($"{Path.GetFileName(assembly)}-Help.xml", MamlDocument.ToBytes(MamlDocument.Create(pairs)));
        foreach (HelpTopic topic in topics)
        {
            WriteIfChanged($"{topic.Name}.help.txt", Encoding.UTF8.GetBytes(topic.Text));
        }

        log.WriteLine($"{output}: {pairs.Length} cmdlets, {topics.Count} topics");
        return SuccessExitCode;
    }

    // Incremental builds compare the times of files.
    private void WriteIfChanged(string name, byte[] content)
    {
        string path = Path.Combine(output, name);
        if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(content))
        {
            File.WriteAllBytes(path, content);
        }
    }
}
