namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Turns an about topic into text for a terminal.</summary>
internal sealed class TopicReader(string name, BlockText blockText)
{
    private const int Columns = 79;
    private const string Indent = "    ";

    public HelpTopic Read(string markdown)
    {
        PageSection title = PageSection.Read(markdown).Sections[0];

        // Get-Help takes the fifth line as the synopsis, so the first paragraph has to be short.
        string[] lines =
        [
            "TOPIC",
            Indent + name,
            string.Empty,
            "SHORT DESCRIPTION",
            .. Lines(title, Indent),
            .. title.Sections.SelectMany(section =>
                Lines(section, Indent)
                    .Concat(section.Sections.SelectMany(Entry))
                    .Prepend(section.Title.ToUpperInvariant())
            ),
        ];
        return new HelpTopic(
            name,
            string.Join('\n', lines),
            [
                .. title
                    .Sections.SelectMany(section => section.Sections)
                    .Where(section => section.Title.StartsWith('-'))
                    .Select(section => PageReader.Parameter(section, blockText)),
            ]
        );
    }

    private IEnumerable<string> Entry(PageSection section) =>
        Lines(section, Indent + Indent).Prepend(Indent + section.Title);

    private IEnumerable<string> Lines(PageSection section, string indent) =>
        blockText
            .Paragraphs(section.Blocks)
            .SelectMany(paragraph =>
                paragraph.Split('\n').SelectMany(line => Wrap(indent + line)).Append(string.Empty)
            );

    private static IEnumerable<string> Wrap(string line)
    {
        // The text of a list item stays beside its mark.
        string indent = new(' ', line.Length - line.TrimStart(' ', '-').Length);
        while (line.Length > Columns && line.LastIndexOf(' ', Columns) is var space && space > indent.Length)
        {
            yield return line[..space];
            line = indent + line[(space + 1)..];
        }

        yield return line.TrimEnd();
    }
}
