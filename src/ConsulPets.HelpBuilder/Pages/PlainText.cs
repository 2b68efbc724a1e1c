using System.Text;
using Markdig.Syntax.Inlines;

namespace ConsulPets.HelpBuilder.Pages;

/// <summary>Removes Markdown marks from text.</summary>
internal static class PlainText
{
    public static string FromMarkdown(ContainerInline? inline, string lineBreak = " ")
    {
        var text = new StringBuilder();
        Append(text, inline, lineBreak);
        return text.ToString().Trim();
    }

    private static void Append(StringBuilder text, Inline? inline, string lineBreak)
    {
        switch (inline)
        {
            case LiteralInline literal:
                text.Append(literal.Content.AsSpan());
                break;
            case CodeInline code:
                text.Append(code.Content);
                break;
            case AutolinkInline link:
                text.Append(link.Url);
                break;
            case HtmlEntityInline entity:
                text.Append(entity.Transcoded.AsSpan());
                break;
            case LineBreakInline lineEnd:
                text.Append(lineEnd.IsHard ? "\n" : lineBreak);
                break;

            // A <name> that is not marked as code looks like HTML.
            case HtmlInline html when !html.Tag.StartsWith("<!--", StringComparison.Ordinal):
                text.Append(html.Tag);
                break;
            case ContainerInline container:
                foreach (Inline child in container)
                {
                    Append(text, child, lineBreak);
                }

                break;
        }
    }
}
