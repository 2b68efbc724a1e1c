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
    private const string DefaultPrefix = "Default:";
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
        PageSection title = ReadTitle(PageSection.Read(markdown));
        CheckSections(title);
        PageSection parameters = GetSectionOrEmpty(title, "Parameters");
        PageSection examples = GetSectionOrEmpty(title, "Examples");
        PageSection outputs = GetSectionOrEmpty(title, "Outputs");
        IEnumerable<LinkInline> links = GetSectionOrEmpty(title, "Related")
            .Blocks.SelectMany(block => block.Descendants<LinkInline>());
        Block? synopsis = title.Blocks.FirstOrDefault();
        foreach (Block block in title.Blocks.Skip(1).Where(IsText))
        {
            Report(block.Line + 1, "only the first paragraph is the synopsis; move the rest under '## Description'");
        }

        return new HelpPage
        {
            Path = path,
            Name = name,
            Synopsis = synopsis is ParagraphBlock paragraph ? PlainText.FromMarkdown(paragraph.Inline) : string.Empty,
            SynopsisLine = synopsis is null ? title.Line : synopsis.Line + 1,
            Description = Flatten(GetSectionOrEmpty(title, "Description")),
            Parameters = [.. ReadSubsections(parameters).Select(CheckAndReadParameter)],
            ParametersLine = parameters.Line,
            SharedParameters = sharedParameters,
            Examples = [.. ReadSubsections(examples).Select(ReadExample)],
            ExamplesLine = examples.Line,
            Inputs = [.. ReadSubsections(GetSectionOrEmpty(title, "Inputs")).Select(ReadType)],
            Outputs = [.. ReadSubsections(outputs).Select(ReadType)],
            OutputsLine = outputs.Line,
            Notes = Flatten(GetSectionOrEmpty(title, "Notes")),
            Links = [.. links.Select(FormatLink)],
        };
    }

    /// <summary>
    /// Returns the parameter that a section describes. A last line 'Default: value' is its default value.
    /// </summary>
    public static HelpParameter ReadParameter(PageSection section, BlockText blockText)
    {
        string[] lines = section.Blocks.LastOrDefault() is ParagraphBlock lastParagraph
            ? PlainText.FromMarkdown(lastParagraph.Inline, "\n").Split('\n')
            : [string.Empty];
        if (!lines[^1].StartsWith(DefaultPrefix, StringComparison.Ordinal))
        {
            return new HelpParameter(
                section.Title.TrimStart('-'),
                section.Line,
                blockText.ToParagraphs(section.Blocks),
                Default: null
            );
        }

        IEnumerable<string> paragraphs = blockText
            .ToParagraphs(section.Blocks.SkipLast(1))
            .Append(string.Join(' ', lines[..^1]));
        return new HelpParameter(
            section.Title.TrimStart('-'),
            section.Line,
            [.. paragraphs.Where(paragraph => paragraph.Length > 0)],
            lines[^1][DefaultPrefix.Length..].Trim()
        );
    }

    private PageSection ReadTitle(PageSection page)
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
        var sectionTitles = new HashSet<string>(StringComparer.Ordinal);
        foreach (PageSection section in title.Sections)
        {
            if (section.Level != 2 || !SectionNames.Contains(section.Title, StringComparer.Ordinal))
            {
                Report(
                    section.Line,
                    $"'{section.Title}' is not a section of a page; use {string.Join(", ", SectionNames)}"
                );
            }
            else if (!sectionTitles.Add(section.Title))
            {
                Report(section.Line, $"the page already has a section '{section.Title}'; join them");
            }
        }
    }

    private static PageSection GetSectionOrEmpty(PageSection title, string sectionName) =>
        title.Sections.FirstOrDefault(section => section.Level == 2 && section.Title == sectionName)
        ?? new PageSection(sectionName, 2, title.Line);

    private IReadOnlyList<string> Flatten(PageSection section) =>
        [
            .. _blockText.ToParagraphs(section.Blocks),
            .. section.Sections.SelectMany(child => _blockText.ToParagraphs(child.Blocks).Prepend(child.Title)),
        ];

    private List<PageSection> ReadSubsections(PageSection section)
    {
        foreach (Block block in section.Blocks.Where(IsText))
        {
            Report(
                block.Line + 1,
                $"text directly under '## {section.Title}' is not shown; put it under a '### ' heading"
            );
        }

        return section.Sections;
    }

    private HelpParameter CheckAndReadParameter(PageSection section)
    {
        if (!section.Title.StartsWith('-'))
        {
            Report(section.Line, $"a parameter's heading begins with a dash; write '### -{section.Title}'");
        }

        return ReadParameter(section, _blockText);
    }

    private HelpExample ReadExample(PageSection section)
    {
        FencedCodeBlock? code = section
            .Blocks.OfType<FencedCodeBlock>()
            .FirstOrDefault(block => string.Equals(block.Info, "powershell", StringComparison.OrdinalIgnoreCase));
        return new HelpExample(
            section.Title,
            section.Line,
            code is null ? string.Empty : BlockText.ReadCode(code),
            _blockText.ToParagraphs(section.Blocks.Where(block => block != code))
        );
    }

    private HelpType ReadType(PageSection section) => new(section.Title, _blockText.ToParagraphs(section.Blocks));

    // The text of a link to another page is a name that Get-Help finds.
    private static string FormatLink(LinkInline link) =>
        link.Url!.StartsWith("http", StringComparison.Ordinal)
            ? $"{PlainText.FromMarkdown(link)}: {link.Url}"
            : PlainText.FromMarkdown(link);

    private static bool IsText(Block block) => block is not (HtmlBlock or LinkReferenceDefinitionGroup);

    private void Report(int line, string message) => problems.Add(new Problem(path, line, message));
}
