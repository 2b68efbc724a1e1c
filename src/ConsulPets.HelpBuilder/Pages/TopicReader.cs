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
        List<string> lines = ["TOPIC", Indent + name, string.Empty, "SHORT DESCRIPTION", .. FormatLines(title, Indent)];
        foreach (PageSection section in title.Sections)
        {
            lines.Add(section.Title.ToUpperInvariant());
            lines.AddRange(FormatLines(section, Indent));
            lines.AddRange(section.Sections.SelectMany(FormatSubsection));
        }

        IEnumerable<HelpParameter> parameters = title
            .Sections.SelectMany(section => section.Sections)
            .Where(section => section.Title.StartsWith('-'))
            .Select(section => PageReader.ReadParameter(section, blockText));
        return new HelpTopic(name, string.Join('\n', lines), [.. parameters]);
    }

    private IEnumerable<string> FormatSubsection(PageSection section) =>
        FormatLines(section, Indent + Indent).Prepend(Indent + section.Title);

    private IEnumerable<string> FormatLines(PageSection section, string indent) =>
        blockText
            .ToParagraphs(section.Blocks)
            .SelectMany(paragraph =>
                paragraph.Split('\n').SelectMany(line => Wrap(indent + line)).Append(string.Empty)
            );

    private static IEnumerable<string> Wrap(string line)
    {
        // The wrapped lines of a list item are indented past its dash.
        string indent = new(' ', line.Length - line.TrimStart(' ', '-').Length);
        while (line.Length > Columns)
        {
            int spaceIndex = line.LastIndexOf(' ', Columns);
            if (spaceIndex <= indent.Length)
            {
                break;
            }
            yield return line[..spaceIndex];
            line = indent + line[(spaceIndex + 1)..];
        }

        yield return line.TrimEnd();
    }
}
