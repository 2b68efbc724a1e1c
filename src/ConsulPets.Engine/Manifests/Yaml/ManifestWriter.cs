using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Writes objects as readable YAML: in block style, and with quotation marks only where a parser could misread a
/// string.
/// </summary>
internal static partial class ManifestWriter
{
    private static readonly EmitterSettings Settings = new EmitterSettings(
        bestIndent: 2,
        bestWidth: int.MaxValue,
        isCanonical: false,
        maxSimpleKeyLength: 1024
    )
        .WithIndentedSequences()
        .WithNewLine("\n");

    private static readonly System.Buffers.SearchValues<char> SpecialWhitespace = System.Buffers.SearchValues.Create([
        '\r',
        '\t',
        '\u0085',
        '\u2028',
        '\u2029',
    ]);

    /// <summary>Returns an object as a YAML document without the separator <c>---</c>.</summary>
    public static string Write(JsonObject item)
    {
        using var text = new StringWriter();
        var emitter = new Emitter(text, Settings);
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart(null, null, isImplicit: true));
        Emit(emitter, item);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return PlainText.Escape(text.ToString());
    }

    private static void Emit(Emitter emitter, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject map:
                emitter.Emit(
                    new MappingStart(
                        AnchorName.Empty,
                        TagName.Empty,
                        isImplicit: true,
                        map.Count == 0 ? MappingStyle.Flow : MappingStyle.Block
                    )
                );
                foreach ((string key, JsonNode? value) in map)
                {
                    Emit(emitter, key);
                    Emit(emitter, value);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray list:
                emitter.Emit(
                    new SequenceStart(
                        AnchorName.Empty,
                        TagName.Empty,
                        isImplicit: true,
                        list.Count == 0 ? SequenceStyle.Flow : SequenceStyle.Block
                    )
                );
                foreach (JsonNode? item in list)
                {
                    Emit(emitter, item);
                }

                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue value when value.GetValueKind() == JsonValueKind.String:
                Emit(emitter, value.GetValue<string>());
                break;
            default:
                // Numbers, Booleans, and null are the same in JSON and YAML.
                emitter.Emit(
                    new Scalar(
                        AnchorName.Empty,
                        TagName.Empty,
                        node?.ToJsonString() ?? "null",
                        ScalarStyle.Plain,
                        isPlainImplicit: true,
                        isQuotedImplicit: false
                    )
                );
                break;
        }
    }

    private static void Emit(Emitter emitter, string text)
    {
        emitter.Emit(
            new Scalar(
                AnchorName.Empty,
                TagName.Empty,
                text,
                ChooseStyle(text),
                isPlainImplicit: true,
                isQuotedImplicit: true
            )
        );
    }

    // If the emitter cannot use the style, it uses quotation marks.
    private static ScalarStyle ChooseStyle(string text)
    {
        if (PlainText.HasControlSequences(text))
        {
            return ScalarStyle.DoubleQuoted;
        }

        // A block loses special line endings and leading whitespace.
        if (text.AsSpan().ContainsAny(SpecialWhitespace))
        {
            return ScalarStyle.DoubleQuoted;
        }

        if (text.Contains('\n', StringComparison.Ordinal))
        {
            return char.IsWhiteSpace(text[0]) ? ScalarStyle.DoubleQuoted : ScalarStyle.Literal;
        }

        // Without quotation marks, "{{" looks like an unrendered template.
        bool needsQuotes = AmbiguousPattern().IsMatch(text) || text.Contains("{{", StringComparison.Ordinal);
        return needsQuotes ? ScalarStyle.DoubleQuoted : ScalarStyle.Any;
    }

    // Strings that parsers of YAML 1.1 or 1.2 can read as a Boolean, null, a number, a time, or a merge. YamlDotNet
    // also misreads keys with a space before an asterisk or an ampersand.
    [GeneratedRegex(
        @"^(|.* [*&].*|~|=|<<|null|y|n|yes|no|on|off|true|false|[-+]?\.(inf|nan)|[-+._]*[0-9][0-9a-fox_:.+\-tz ]*)$",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex AmbiguousPattern();
}
