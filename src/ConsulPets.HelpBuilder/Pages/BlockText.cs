using System.Globalization;
using Markdig.Extensions.Tables;
using Markdig.Syntax;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Turns Markdown blocks into paragraphs of plain text.</summary>
internal sealed class BlockText(string path, ICollection<Problem> problems)
{
    /// <summary>Returns one paragraph for each block. A list, a table, or a block of code has several lines.</summary>
    public IReadOnlyList<string> Paragraphs(IEnumerable<Block> blocks) =>
        [.. blocks.Select(Paragraph).Where(paragraph => paragraph.Length > 0)];

    public static string Code(LeafBlock block) => block.Lines.ToString().ReplaceLineEndings("\n").Trim('\n');

    private string Paragraph(Block block) =>
        block switch
        {
            CodeBlock code => Code(code),
            ParagraphBlock or HeadingBlock => PlainText.Of(((LeafBlock)block).Inline),
            ListBlock list => List(list),
            Table table => Definitions(table),
            QuoteBlock quote => string.Join("\n\n", Paragraphs(quote)),
            HtmlBlock { Type: HtmlBlockType.Comment } or ThematicBreakBlock or LinkReferenceDefinitionGroup =>
                string.Empty,
            _ => Refuse(block),
        };

    private string List(ListBlock list)
    {
        int number = int.TryParse(list.OrderedStart, NumberStyles.None, CultureInfo.InvariantCulture, out int start)
            ? start
            : 1;
        IEnumerable<string> items = list.OfType<ListItemBlock>()
            .Select(
                (item, index) =>
                {
                    string mark = list.IsOrdered
                        ? string.Create(CultureInfo.InvariantCulture, $"{number + index}. ")
                        : "- ";
                    string indent = new(' ', mark.Length);
                    return mark
                        + string.Join("\n", Paragraphs(item)).Replace("\n", $"\n{indent}", StringComparison.Ordinal);
                }
            );
        return string.Join("\n", items);
    }

    // A terminal is too narrow for columns of text, so each row becomes a term and, under it, the other cells.
    private string Definitions(Table table)
    {
        string[][] rows =
        [
            .. table
                .OfType<TableRow>()
                .Select(row => row.OfType<TableCell>().Select(cell => string.Join(' ', Paragraphs(cell))).ToArray()),
        ];
        return string.Join(
            "\n\n",
            rows.Skip(1)
                .Select(row => string.Join("\n    ", row.Select((cell, column) => Label(row.Length, column) + cell)))
        );

        string Label(int columns, int column) => column == 0 || columns == 2 ? string.Empty : $"{rows[0][column]}: ";
    }

    private string Refuse(Block block)
    {
        problems.Add(new Problem(path, block.Line + 1, "Get-Help cannot show HTML; write Markdown"));
        return string.Empty;
    }
}
