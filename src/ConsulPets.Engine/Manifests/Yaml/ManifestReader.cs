using System.Buffers;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Reads YAML or JSON into values with positions. Unlike the tree of YamlDotNet, it keeps aliases, and reports
/// unrendered templates.
/// </summary>
internal sealed class ManifestReader
{
    private static readonly SearchValues<char> ControlCharacters = SearchValues.Create([
        .. Enumerable
            .Range(0, 0x20)
            .Select(static code => (char)code)
            .Where(static character => character is not ('\t' or '\n' or '\r')),
        '\u007f',
    ]);

    private readonly string text;
    private readonly IYamlErrors errors;
    private readonly bool allowsTemplateText;
    private readonly List<ManifestNode> documents = [];
    private readonly Stack<(ManifestNode Node, ManifestScalar? Key)> openContainers = new();
    private readonly Dictionary<string, ManifestNode> anchors = new(StringComparer.Ordinal);
    private long line = 1;
    private long column = 1;

    private ManifestReader(string text, IYamlErrors errors, bool allowsTemplateText)
    {
        this.text = text;
        this.errors = errors;
        this.allowsTemplateText = allowsTemplateText;
    }

    private bool AllowsRepeatedKeys { get; init; }

    /// <param name="allowsTemplateText">Whether a value without quotation marks can contain '{{'.</param>
    /// <exception cref="ConsulPetsException">ManifestInvalid, ManifestNotRendered, ManifestTooLarge.</exception>
    public static IReadOnlyList<ManifestNode> Read(string text, IYamlErrors errors, bool allowsTemplateText = false)
    {
        if (text.Length > UserFile.MaxLength)
        {
            throw errors.CreateTooLargeError(
                FormattableString.Invariant(
                    $"The manifest has {text.Length} characters, and the limit is {UserFile.MaxLength}"
                )
            );
        }

        RefuseControlCharacters(text, errors);
        var reader = new ManifestReader(text, errors, allowsTemplateText);
        reader.Parse();
        return reader.documents;
    }

    // YAML forbids these characters, and kubectl refuses them. YamlDotNet accepts them in values.
    private static void RefuseControlCharacters(string text, IYamlErrors errors)
    {
        int index = text.AsSpan().IndexOfAny(ControlCharacters);
        if (index < 0)
        {
            return;
        }

        ReadOnlySpan<char> precedingText = text.AsSpan(0, index);
        throw errors.CreateInvalidError(
            precedingText.Count('\n') + 1,
            index - precedingText.LastIndexOf('\n'),
            FormattableString.Invariant($"the control character U+{(int)text[index]:X4} is not allowed")
        );
    }

    /// <summary>Reads what Helm has rendered. As in Helm, the last of two equal keys counts.</summary>
    public static IReadOnlyList<ManifestNode> ReadRendered(string text, IYamlErrors errors)
    {
        var reader = new ManifestReader(text, errors, allowsTemplateText: true) { AllowsRepeatedKeys = true };
        reader.Parse();
        return reader.documents;
    }

    private void Parse()
    {
        var parser = new LimitedParser(
            text,
            (mark, problem) => errors.CreateInvalidError(mark.Line, mark.Column, problem),
            errors.CreateTooLargeError
        );
        try
        {
            while (parser.MoveNext())
            {
                ParsingEvent parsingEvent = parser.Current!;
                (line, column) = (parsingEvent.Start.Line, parsingEvent.Start.Column);
                Handle(parsingEvent);
            }
        }
        catch (YamlException exception)
        {
            // YamlDotNet reports line 1 for some tabs. The last value that it has read is closer to them.
            if (exception.Start.Line >= line)
            {
                (line, column) = (exception.Start.Line, exception.Start.Column);
            }

            throw errors.CreateInvalidError(line, column, exception.Message.TrimEnd('.'));
        }
        catch (Exception exception) when (exception is InvalidOperationException or ArgumentException)
        {
            // YamlDotNet throws these without a position, for example if a bracket is not closed. Their messages can
            // quote the text, which can be a secret.
            throw errors.CreateInvalidError(line, column, "the text from here on is not valid YAML");
        }
    }

    private void Handle(ParsingEvent parsingEvent)
    {
        switch (parsingEvent)
        {
            case MappingStart start:
                OpenContainer(
                    start,
                    new ManifestMap
                    {
                        IsFlow = start.Style == MappingStyle.Flow,
                        Start = (int)start.Start.Index,
                        Line = (int)line,
                        Column = (int)column,
                    }
                );
                break;
            case SequenceStart start:
                OpenContainer(
                    start,
                    new ManifestList
                    {
                        IsFlow = start.Style == SequenceStyle.Flow,
                        Start = (int)start.Start.Index,
                        Line = (int)line,
                        Column = (int)column,
                    }
                );
                break;
            case MappingEnd end:
                ((ManifestMap)openContainers.Peek().Node).Close((int)end.Start.Index + 1);
                openContainers.Pop();
                break;
            case SequenceEnd end:
                ((ManifestList)openContainers.Peek().Node).Close((int)end.Start.Index + 1);
                openContainers.Pop();
                break;
            case Scalar scalar:
                AddNode(CreateScalar(scalar), scalar);
                break;
            case AnchorAlias alias:
                AddNode(CreateAlias(alias), null);
                break;
        }
    }

    private void OpenContainer(NodeEvent start, ManifestNode node)
    {
        CheckTag(start, "map", "seq");
        AddNode(node, start);
        openContainers.Push((node, null));
    }

    private ManifestScalar CreateScalar(Scalar scalar)
    {
        bool isPlain = scalar.Style == ScalarStyle.Plain;
        CheckTag(scalar, "str", "int", "float", "bool", "null");
        if (isPlain && !allowsTemplateText && scalar.Value.Contains("{{", StringComparison.Ordinal))
        {
            throw errors.CreateNotRenderedError(line, column);
        }

        // Web pages have no-break spaces, and joined files have byte order marks. YamlDotNet reads both as letters.
        if (isPlain && scalar.Value is ['\u00A0' or '\uFEFF', ..])
        {
            throw errors.CreateInvalidError(
                line,
                column,
                $"{InvisibleCharacter.Find(scalar.Value)} is not allowed here"
            );
        }

        return new ManifestScalar((int)scalar.End.Index)
        {
            Text = scalar.Value,
            IsPlain = isPlain,
            HasAnchor = !scalar.Anchor.IsEmpty,
            Tag = FindTagName(scalar.Tag),
            Start = (int)scalar.Start.Index,
            Line = (int)line,
            Column = (int)column,
        };
    }

    private ManifestAlias CreateAlias(AnchorAlias alias) =>
        new((int)alias.End.Index)
        {
            Target = anchors[alias.Value.Value],
            Start = (int)alias.Start.Index,
            Line = (int)line,
            Column = (int)column,
        };

    private void AddNode(ManifestNode node, NodeEvent? parsingEvent)
    {
        if (openContainers.Count == 0)
        {
            documents.Add(node);
        }
        else if (openContainers.Peek() is { Node: ManifestList list })
        {
            (node.Parent, node.Index) = (list, list.Items.Count);
            list.Items.Add(node);
        }
        else
        {
            AddKeyOrValue(node);
        }

        if (parsingEvent is { Anchor.IsEmpty: false })
        {
            anchors[parsingEvent.Anchor.Value] = node;
        }
    }

    // The keys and values of a mapping alternate. A key waits on the stack for its value.
    private void AddKeyOrValue(ManifestNode node)
    {
        (ManifestNode parent, ManifestScalar? pendingKey) = openContainers.Pop();
        var map = (ManifestMap)parent;
        node.Parent = map;
        node.Index = map.Entries.Count;
        if (pendingKey is null)
        {
            ManifestScalar key = node as ManifestScalar ?? throw CreateInvalidKeyError(map, node);
            openContainers.Push((map, key));
            return;
        }

        if (AllowsRepeatedKeys && map.FindEntry(pendingKey.Text) is not null)
        {
            map.Entries.RemoveAll(entry => entry.Key.Text == pendingKey.Text);
        }

        if (!map.TryAdd(new ManifestEntry(pendingKey, node)) && !AllowsRepeatedKeys)
        {
            int firstLine = map.FindEntry(pendingKey.Text)!.Key.Line;
            throw errors.CreateInvalidError(
                pendingKey.Line,
                pendingKey.Column,
                $"the key '{Shorten(pendingKey.Text)}' is used twice, first in line {firstLine}"
            );
        }

        openContainers.Push((map, null));
    }

    // YAML reads {{ .Values.name }} as a mapping that is the key of another mapping.
    private ConsulPetsException CreateInvalidKeyError(ManifestMap map, ManifestNode node) =>
        map.IsFlow && text.AsSpan(map.Start).StartsWith("{{", StringComparison.Ordinal)
            ? errors.CreateNotRenderedError(map.Line, map.Column)
            : errors.CreateInvalidError(node.Line, node.Column, "a key must be a string, not a mapping or a list");

    // The message omits the tag, because YAML reads a password that starts with '!' as a tag.
    private void CheckTag(NodeEvent node, params string[] allowedTags)
    {
        if (FindTagName(node.Tag) is { } tag && !allowedTags.Contains(tag))
        {
            throw errors.CreateInvalidError(
                line,
                column,
                "this tag is not supported. If the value starts with '!', put it in quotation marks"
            );
        }
    }

    private static string? FindTagName(TagName tag) =>
        tag.IsEmpty || tag.IsNonSpecific
            ? null
            : tag.Value.Replace("tag:yaml.org,2002:", string.Empty, StringComparison.Ordinal);

    private static string Shorten(string value) => value.Length <= 60 ? value : value[..57] + "…";
}
