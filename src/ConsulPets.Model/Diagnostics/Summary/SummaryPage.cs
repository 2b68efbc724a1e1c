using System.Text;

namespace ConsulPets.Diagnostics;

/// <summary>Writes facts as one page of Markdown, and leaves out the least important ones if they do not fit.</summary>
internal static class SummaryPage
{
    public const int MaxWords = 1500;

    // For the title, the legend, the headings, and the line in each section that counts what is left out.
    private const int ReservedWords = 160;

    // A long name or address counts as several words, because it takes as long to read.
    private const int CharactersPerWord = 12;

    private const int MaxLineLength = 560;

    // In a section with many subjects, the first ones get several lines before the last ones get any.
    private const int WordsPerPosition = 15;

    private const string Legend =
        "`[hidden]` and `[uuid-1]` replace what can be secret. The logs of applications are not read.";

    private static readonly Dictionary<PageSection, string> Headings = new()
    {
        [PageSection.Versions] = "Versions",
        [PageSection.Findings] = "Checks that have not passed",
        [PageSection.Application] = "Application",
        [PageSection.Values] = "Helm values that differ from the chart's defaults",
        [PageSection.Settings] = "Settings in the ConfigMaps of the servers",
        [PageSection.EffectiveSettings] = "Settings in effect for clients",
        [PageSection.Anonymous] = "Anonymous token",
        [PageSection.Workloads] = "Workloads",
        [PageSection.Objects] = "Objects of the release, and unused claims",
        [PageSection.Network] = "Services and NetworkPolicies",
        [PageSection.Resources] = "Custom resources that are not synced",
        [PageSection.Start] = "What Consul printed at its start",
        [PageSection.Events] = "Warning Events",
        [PageSection.Logs] = "Distinct errors in logs",
        [PageSection.Unread] = "Not read",
    };

    /// <param name="title">Names from the Kubernetes API, which cannot contain Markdown.</param>
    /// <param name="facts">The facts of each subject, with the most important one of each priority first.</param>
    public static string Render(string title, IEnumerable<Fact> facts, SecretFilter filter)
    {
        Fact[] lines = [.. facts.Select(fact => Clean(fact, filter)).Distinct()];
        HashSet<Fact> selected = Select(lines);
        var page = new StringBuilder($"# {title}\n\n{Legend}\n");
        foreach (var section in lines.GroupBy(static fact => fact.Section).OrderBy(static group => group.Key))
        {
            page.Append("\n## ").Append(Headings[section.Key]).Append("\n\n");
            foreach (string line in FormatSection([.. section], selected))
            {
                // Unlike a fence, an indented block has no end that its text could contain.
                page.Append("    ").Append(line).Append('\n');
            }
        }

        return page.ToString();
    }

    private static IEnumerable<string> FormatSection(Fact[] facts, HashSet<Fact> selected)
    {
        Fact[] shownFacts = [.. facts.Where(selected.Contains)];
        foreach (IGrouping<string?, Fact> group in shownFacts.GroupBy(static fact => fact.Subject))
        {
            if (group.Key is not null)
            {
                yield return group.Key;
            }

            foreach (Fact fact in group)
            {
                yield return group.Key is null ? fact.Text : $"  {fact.Text}";
            }
        }

        if (shownFacts.Length < facts.Length)
        {
            yield return $"(Left out: {Phrases.Count(facts.Length - shownFacts.Length, "line")})";
        }
    }

    // The subjects share the words, so that neither one long log nor many workloads can fill the page.
    private static HashSet<Fact> Select(Fact[] facts)
    {
        var selected = new HashSet<Fact>();
        var shownSubjects = new HashSet<(PageSection, string?)>();
        int freeWords = MaxWords - ReservedWords;
        IEnumerable<Fact> candidates = facts
            .GroupBy(static fact => fact.Section)
            .SelectMany(Rank)
            .OrderBy(static candidate => candidate.Rank)
            .Select(static candidate => candidate.Fact);
        foreach (Fact fact in candidates)
        {
            bool needsSubject = fact.Subject is not null && !shownSubjects.Contains((fact.Section, fact.Subject));
            int words = CountWords(fact.Text) + (needsSubject ? CountWords(fact.Subject!) : 0);
            if (words > freeWords)
            {
                break;
            }

            freeWords -= words;
            selected.Add(fact);
            shownSubjects.Add((fact.Section, fact.Subject));
        }

        return selected;
    }

    private static IEnumerable<(Fact Fact, int Rank)> Rank(IEnumerable<Fact> section)
    {
        IEnumerable<IGrouping<string?, Fact>> subjects = section
            .GroupBy(static fact => fact.Subject)
            .OrderBy(static subject => subject.Min(static fact => fact.Priority));
        foreach ((IEnumerable<Fact> subject, int position) in subjects.Select(static (item, index) => (item, index)))
        {
            int rank = position * WordsPerPosition;
            foreach (Fact fact in subject.OrderBy(static fact => fact.Priority))
            {
                rank += CountWords(fact.Text) * GetWeight(fact.Priority);
                yield return (fact, rank);
            }
        }
    }

    private static int GetWeight(FactPriority priority) =>
        priority switch
        {
            FactPriority.High => 1,
            FactPriority.Normal => 3,
            _ => 6,
        };

    private static int CountWords(string line) => Math.Max(Phrases.CountWords(line), line.Length / CharactersPerWord);

    private static Fact Clean(Fact fact, SecretFilter filter) =>
        fact with
        {
            Subject = fact.Subject is null ? null : Clean(fact.Subject, filter),
            Text = Clean(fact.Text, filter),
        };

    // The filter comes before the cut, because it would not recognize a part of a secret. A wrapped error has its
    // reason at the end.
    private static string Clean(string text, SecretFilter filter)
    {
        string[] words = PlainText
            .Sanitize(filter.Clean(text))
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        string line = string.Join(' ', words);
        const int Half = MaxLineLength / 2;
        return line.Length > MaxLineLength ? $"{line[..Half]} ... {line[^Half..]}" : line;
    }
}
