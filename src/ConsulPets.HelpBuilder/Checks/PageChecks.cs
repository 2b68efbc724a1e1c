using ConsulPets.HelpBuilder.Cmdlets;
using ConsulPets.HelpBuilder.Pages;

namespace ConsulPets.HelpBuilder.Checks;

/// <summary>Checks that a page matches its cmdlet.</summary>
internal static class PageChecks
{
    private const int MaxSynopsisLength = 200;
    private const int MinExamples = 2;

    public static IEnumerable<Problem> Check(CmdletDeclaration cmdlet, HelpPage page) =>
        [
            .. CheckSynopsis(page),
            .. FindMissingParameters(cmdlet, page),
            .. CheckDescribedParameters(cmdlet, page),
            .. CheckExamples(page),
            .. CheckOutputs(cmdlet, page),
        ];

    private static IEnumerable<Problem> CheckSynopsis(HelpPage page)
    {
        if (page.Synopsis.Length == 0)
        {
            yield return new Problem(
                page.Path,
                page.SynopsisLine,
                "the synopsis is empty; write one paragraph under the title"
            );
        }
        else if (page.Synopsis.Length > MaxSynopsisLength)
        {
            yield return new Problem(
                page.Path,
                page.SynopsisLine,
                $"the synopsis has {page.Synopsis.Length} characters; shorten it to {MaxSynopsisLength}"
            );
        }
    }

    private static IEnumerable<Problem> FindMissingParameters(CmdletDeclaration cmdlet, HelpPage page) =>
        cmdlet
            .ShownParameters.Where(parameter => page.FindParameter(parameter.Name) is null)
            .Select(parameter => new Problem(
                page.Path,
                page.ParametersLine,
                $"parameter -{parameter.Name} is not described; add '### -{parameter.Name}' under '## Parameters'"
            ));

    private static IEnumerable<Problem> CheckDescribedParameters(CmdletDeclaration cmdlet, HelpPage page)
    {
        var describedNames = new HashSet<string>(StringComparer.Ordinal);
        foreach (HelpParameter entry in page.Parameters)
        {
            ParameterDeclaration? parameter = cmdlet.Parameters.FirstOrDefault(candidate =>
                candidate.Name == entry.Name
            );
            bool isDuplicate = !describedNames.Add(entry.Name);
            string? message = parameter switch
            {
                null => "does not exist; delete or rename the heading",
                { IsHidden: true } => "is hidden (DontShow); delete the heading",
                _ when isDuplicate => "is described twice; join the texts",
                _ when entry.Paragraphs.Count == 0 => "is not described; write its text under the heading",
                _ => null,
            };
            if (message is not null)
            {
                yield return new Problem(page.Path, entry.Line, $"parameter -{entry.Name} {message}");
            }
        }
    }

    private static IEnumerable<Problem> CheckExamples(HelpPage page)
    {
        if (page.Examples.Count < MinExamples)
        {
            yield return new Problem(
                page.Path,
                page.ExamplesLine,
                $"the page has {page.Examples.Count} of at least {MinExamples} examples; add to '## Examples'"
            );
        }

        foreach (HelpExample example in page.Examples.Where(example => example.Code.Length == 0))
        {
            yield return new Problem(
                page.Path,
                example.Line,
                $"'{example.Title}' has no code; add a ```powershell block"
            );
        }
    }

    private static IEnumerable<Problem> CheckOutputs(CmdletDeclaration cmdlet, HelpPage page) =>
        cmdlet
            .OutputTypes.Where(type => type != "System.Void" && !page.Outputs.Any(output => output.Name == type))
            .Select(type => new Problem(
                page.Path,
                page.OutputsLine,
                $"output type {type} is not named; add '### {type}' under '## Outputs'"
            ));
}
