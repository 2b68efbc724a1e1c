using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Reads the page of a cmdlet. The README of this project describes the format.</summary>
internal sealed class PageReader(
    string path,
    string name,
    IReadOnlyList<HelpParameter> sharedParameters,
    ICollection<Problem> problems
)
{
    private const string DefaultMark = "Default:";
    private static readonly string[] SectionNames =
    [
        "Description",
        "Parameters",
        "Examples",
        "Inputs",
        "Outputs",
        "Notes",
        "Related",
    ];
    private readonly BlockText _blockText = new(path, problems);

    public HelpPage Read(string markdown)
    {
        PageSection title = Title(PageSection.Read(markdown));
        CheckSections(title);
        PageSection[] sections = [.. SectionNames.Select(sectionName => Find(title, sectionName))];
        Block? synopsis = title.Blocks.FirstOrDefault();
        foreach (
            Block block in title.Blocks.Skip(1).Where(block => block is not (HtmlBlock or LinkReferenceDefinitionGroup))
        )
        {
            Report(block.Line + 1, "only the first paragraph is the synopsis; move the rest under '## Description'");
        }

        return new HelpPage
        {
            Path = path,
            Name = name,
            Synopsis = synopsis is ParagraphBlock paragraph ? PlainText.Of(paragraph.Inline) : string.Empty,
            SynopsisLine = synopsis is null ? title.Line : synopsis.Line + 1,
            Description = Flat(sections[0]),
            Parameters = [.. Entries(sections[1]).Select(OwnParameter)],
            ParametersLine = sections[1].Line,
            SharedParameters = sharedParameters,
            Examples = [.. Entries(sections[2]).Select(Example)],
            ExamplesLine = sections[2].Line,
            Inputs = [.. Entries(sections[3]).Select(Type)],
            Outputs = [.. Entries(sections[4]).Select(Type)],
            OutputsLine = sections[4].Line,
            Notes = Flat(sections[5]),
            Links = [.. sections[6].Blocks.SelectMany(block => block.Descendants<LinkInline>()).Select(Link)],
        };
    }

    /// <summary>
    /// Returns the parameter that a section describes. A last line 'Default: value' is its default value.
    /// </summary>
    public static HelpParameter Parameter(PageSection section, BlockText blockText)
    {
        string[] lines = section.Blocks.LastOrDefault() is ParagraphBlock last
            ? PlainText.Of(last.Inline, "\n").Split('\n')
            : [string.Empty];
        if (!lines[^1].StartsWith(DefaultMark, StringComparison.Ordinal))
        {
            return new HelpParameter(
                section.Title.TrimStart('-'),
                section.Line,
                blockText.Paragraphs(section.Blocks),
                Default: null
            );
        }

        IEnumerable<string> paragraphs = blockText
            .Paragraphs(section.Blocks.SkipLast(1))
            .Append(string.Join(' ', lines[..^1]));
        return new HelpParameter(
            section.Title.TrimStart('-'),
            section.Line,
            [.. paragraphs.Where(paragraph => paragraph.Length > 0)],
            lines[^1][DefaultMark.Length..].Trim()
        );
    }

    private PageSection Title(PageSection page)
    {
        PageSection? title = page.Sections.FirstOrDefault(section => section.Level == 1);
        if (title is null || title.Title != name)
        {
            Report(title?.Line ?? 1, $"the title is not the cmdlet's name; write '# {name}'");
        }

        if (page.Sections.Count > 1 && title is not null)
        {
            Report(
                page.Sections.First(section => section != title).Line,
                "a page has one title; make this heading a '## ' one"
            );
        }

        return title ?? page;
    }

    private void CheckSections(PageSection title)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (PageSection section in title.Sections)
        {
            if (section.Level != 2 || !SectionNames.Contains(section.Title, StringComparer.Ordinal))
            {
                Report(
                    section.Line,
                    $"'{section.Title}' is not a section of a page; use {string.Join(", ", SectionNames)}"
                );
            }
            else if (!seen.Add(section.Title))
            {
                Report(section.Line, $"the page already has a section '{section.Title}'; join them");
            }
        }
    }

    private static PageSection Find(PageSection title, string sectionName) =>
        title.Sections.FirstOrDefault(section => section.Level == 2 && section.Title == sectionName)
        ?? new PageSection(sectionName, 2, title.Line);

    private IReadOnlyList<string> Flat(PageSection section) =>
        [
            .. _blockText.Paragraphs(section.Blocks),
            .. section.Sections.SelectMany(child => _blockText.Paragraphs(child.Blocks).Prepend(child.Title)),
        ];

    private List<PageSection> Entries(PageSection section)
    {
        foreach (Block block in section.Blocks.Where(block => block is not (HtmlBlock or LinkReferenceDefinitionGroup)))
        {
            Report(
                block.Line + 1,
                $"text directly under '## {section.Title}' is not shown; put it under a '### ' heading"
            );
        }

        return section.Sections;
    }

    private HelpParameter OwnParameter(PageSection section)
    {
        if (!section.Title.StartsWith('-'))
        {
            Report(section.Line, $"a parameter's heading begins with a dash; write '### -{section.Title}'");
        }

        return Parameter(section, _blockText);
    }

    private HelpExample Example(PageSection section)
    {
        FencedCodeBlock? code = section
            .Blocks.OfType<FencedCodeBlock>()
            .FirstOrDefault(block => string.Equals(block.Info, "powershell", StringComparison.OrdinalIgnoreCase));
        return new HelpExample(
            section.Title,
            section.Line,
            code is null ? string.Empty : BlockText.Code(code),
            _blockText.Paragraphs(section.Blocks.Where(block => block != code))
        );
    }

    private HelpType Type(PageSection section) => new(section.Title, _blockText.Paragraphs(section.Blocks));

    // The text of a link to another page is a name that Get-Help finds.
    private static string Link(LinkInline link) =>
        link.Url!.StartsWith("http", StringComparison.Ordinal)
            ? $"{PlainText.Of(link)}: {link.Url}"
            : PlainText.Of(link);

    private void Report(int line, string message) => problems.Add(new Problem(path, line, message));
}
