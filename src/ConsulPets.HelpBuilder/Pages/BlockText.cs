using System.Globalization;
using Markdig.Extensions.Tables;
using Markdig.Syntax;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Turns Markdown blocks into paragraphs of plain text.</summary>
internal sealed class BlockText(string path, ICollection<Problem> problems)
{
    /// <summary>Returns one paragraph for each block. A list, a table, or a block of code has several lines.</summary>
    public IReadOnlyList<string> ToParagraphs(IEnumerable<Block> blocks) =>
        [.. blocks.Select(ToParagraph).Where(paragraph => paragraph.Length > 0)];

    public static string ReadCode(LeafBlock block) => block.Lines.ToString().ReplaceLineEndings("\n").Trim('\n');

    private string ToParagraph(Block block) =>
        block switch
        {
            CodeBlock code => ReadCode(code),
            ParagraphBlock or HeadingBlock => PlainText.FromMarkdown(((LeafBlock)block).Inline),
            ListBlock list => FormatList(list),
            Table table => FormatTable(table),
            QuoteBlock quote => string.Join("\n\n", ToParagraphs(quote)),
            HtmlBlock { Type: HtmlBlockType.Comment } or ThematicBreakBlock or LinkReferenceDefinitionGroup =>
                string.Empty,
            _ => ReportHtml(block),
        };

    private string FormatList(ListBlock list)
    {
        if (!int.TryParse(list.OrderedStart, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            number = 1;
        }

        var items = new List<string>();
        foreach (ListItemBlock item in list.OfType<ListItemBlock>())
        {
            string marker = list.IsOrdered ? string.Create(CultureInfo.InvariantCulture, $"{number}. ") : "- ";
            string indent = new(' ', marker.Length);
            string text = string.Join("\n", ToParagraphs(item));
            items.Add(marker + text.Replace("\n", $"\n{indent}", StringComparison.Ordinal));
            number++;
        }

        return string.Join("\n", items);
    }

    // A terminal is too narrow for columns of text, so each row becomes a term and, under it, the other cells.
    private string FormatTable(Table table)
    {
        string[][] rows = [.. table.OfType<TableRow>().Select(ReadCells)];
        IEnumerable<string> definitions = rows.Skip(1).Select(row => FormatRow(row, headers: rows[0]));
        return string.Join("\n\n", definitions);
    }

    private string[] ReadCells(TableRow row) =>
        [.. row.OfType<TableCell>().Select(cell => string.Join(' ', ToParagraphs(cell)))];

    private static string FormatRow(string[] cells, string[] headers)
    {
        var lines = new List<string>();
        for (int column = 0; column < cells.Length; column++)
        {
            bool needsHeader = column > 0 && cells.Length > 2;
            lines.Add(needsHeader ? $"{headers[column]}: {cells[column]}" : cells[column]);
        }

        return string.Join("\n    ", lines);
    }

    private string ReportHtml(Block block)
    {
        problems.Add(new Problem(path, block.Line + 1, "Get-Help cannot show HTML; write Markdown"));
        return string.Empty;
    }
}
