using Markdig;
using Markdig.Syntax;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>A heading and the content under it. The page as a whole has level 0.</summary>
internal sealed record PageSection(string Title, int Level, int Line)
{
    // Deeper headings are text.
    private const int MaxLevel = 3;

    private static readonly MarkdownPipeline Pipeline = new MarkdownPipelineBuilder().UsePipeTables().Build();

    /// <summary>The content before the next heading.</summary>
    public List<Block> Blocks { get; } = [];

    public List<PageSection> Sections { get; } = [];

    public static PageSection Read(string markdown)
    {
        var page = new PageSection(string.Empty, 0, 1);
        var openSections = new Stack<PageSection>([page]);
        foreach (Block block in Markdown.Parse(markdown, Pipeline))
        {
            if (block is not HeadingBlock { Level: <= MaxLevel } heading)
            {
                openSections.Peek().Blocks.Add(block);
                continue;
            }

            while (openSections.Peek().Level >= heading.Level)
            {
                openSections.Pop();
            }

            var section = new PageSection(PlainText.FromMarkdown(heading.Inline), heading.Level, heading.Line + 1);
            openSections.Peek().Sections.Add(section);
            openSections.Push(section);
        }

        return page;
    }
}
