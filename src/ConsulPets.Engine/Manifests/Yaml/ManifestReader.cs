using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Reads YAML or JSON into values with positions. Unlike the tree of YamlDotNet, it keeps aliases, and reports
/// unrendered templates.
/// </summary>
internal sealed class ManifestReader
{
    private readonly string text;
    private readonly ManifestErrors errors;
    private readonly List<ManifestNode> documents = [];
    private readonly Stack<(ManifestNode Node, ManifestScalar? Key)> open = new();
    private readonly Dictionary<string, ManifestNode> anchors = new(StringComparer.Ordinal);
    private long line = 1;
    private long column = 1;

    private ManifestReader(string text, ManifestErrors errors)
    {
        this.text = text;
        this.errors = errors;
    }

    /// <exception cref="ConsulPetsException">ManifestInvalid, ManifestNotRendered, ManifestTooLarge.</exception>
    public static IReadOnlyList<ManifestNode> Read(string text, ManifestErrors errors)
    {
        if (text.Length > UserFile.MaxLength)
        {
            throw errors.TooLarge(
                FormattableString.Invariant(
                    $"The manifest has {text.Length} characters, and the limit is {UserFile.MaxLength}"
                )
            );
        }

        var reader = new ManifestReader(YamlPreprocessor.Prepare(text, errors), errors);
        reader.Run();
        return reader.documents;
    }

    private void Run()
    {
        var parser = new LimitedParser(
            text,
            (mark, problem) => errors.Invalid(mark.Line, mark.Column, problem),
            errors.TooLarge
        );
        try
        {
            while (parser.MoveNext())
            {
                ParsingEvent found = parser.Current!;
                (line, column) = (found.Start.Line, found.Start.Column);
                Handle(found);
            }
        }
        catch (YamlException exception)
        {
            throw SyntaxErrorTranslator.Translate(
                text,
                errors,
                exception.Start.Line,
                exception.Start.Column,
                exception.Message,
                line
            );
        }
        catch (InvalidOperationException)
        {
            // A defect of YamlDotNet: it throws this for a list in brackets that is followed by a key.
            throw SyntaxErrorTranslator.Translate(text, errors, line, column, "flow", line);
        }
    }

    private void Handle(ParsingEvent found)
    {
        switch (found)
        {
            case MappingStart start:
                Open(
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
                Open(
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
                ((ManifestMap)open.Peek().Node).Close((int)end.Start.Index + 1);
                open.Pop();
                break;
            case SequenceEnd end:
                ((ManifestList)open.Peek().Node).Close((int)end.Start.Index + 1);
                open.Pop();
                break;
            case Scalar scalar:
                Put(ScalarOf(scalar), scalar);
                break;
            case AnchorAlias alias:
                Put(AliasOf(alias), null);
                break;
        }
    }

    private void Open(NodeEvent start, ManifestNode node)
    {
        CheckTag(start, "map", "seq");
        Put(node, start);
        open.Push((node, null));
    }

    private ManifestScalar ScalarOf(Scalar scalar)
    {
        bool isPlain = scalar.Style == ScalarStyle.Plain;
        CheckTag(scalar, "str", "int", "float", "bool", "null");
        if (isPlain && scalar.Value.Contains("{{", StringComparison.Ordinal))
        {
            throw errors.NotRendered(line, column);
        }

        if (isPlain && scalar.Value.StartsWith('\u00A0'))
        {
            throw errors.Invalid(
                line,
                column,
                "the text contains a no-break space, as web pages do, so replace it with a normal space"
            );
        }

        return new ManifestScalar((int)scalar.End.Index)
        {
            Text = scalar.Value,
            IsPlain = isPlain,
            Tag = Short(scalar.Tag),
            Start = (int)scalar.Start.Index,
            Line = (int)line,
            Column = (int)column,
        };
    }

    private ManifestAlias AliasOf(AnchorAlias alias) =>
        new((int)alias.End.Index)
        {
            Target = anchors[alias.Value.Value],
            Start = (int)alias.Start.Index,
            Line = (int)line,
            Column = (int)column,
        };

    private void Put(ManifestNode node, NodeEvent? found)
    {
        if (open.Count == 0)
        {
            documents.Add(node);
        }
        else if (open.Peek() is { Node: ManifestList list })
        {
            (node.Parent, node.Index) = (list, list.Items.Count);
            list.Items.Add(node);
        }
        else if (open.Pop() is { Node: ManifestMap map } frame)
        {
            (node.Parent, node.Index) = (map, map.Entries.Count);
            if (frame.Key is null)
            {
                open.Push((map, node as ManifestScalar ?? throw InvalidKey(map, node)));
            }
            else
            {
                open.Push(
                    (
                        map.TryAdd(new(frame.Key, node))
                            ? map
                            : throw errors.Invalid(frame.Key, $"the key '{Shorten(frame.Key.Text)}' is used twice"),
                        null
                    )
                );
            }
        }

        if (found is { Anchor.IsEmpty: false })
        {
            anchors[found.Anchor.Value] = node;
        }
    }

    // YAML reads {{ .Values.name }} as a mapping that is the key of another mapping.
    private ConsulPetsException InvalidKey(ManifestMap map, ManifestNode node) =>
        map.IsFlow && text.AsSpan(map.Start).StartsWith("{{", StringComparison.Ordinal)
            ? errors.NotRendered(map.Line, map.Column)
            : errors.Invalid(node, "a key must be a string, not a mapping or a list");

    private void CheckTag(NodeEvent node, params string[] known)
    {
        if (Short(node.Tag) is { } tag && !known.Contains(tag))
        {
            throw errors.Invalid(
                line,
                column,
                $"Kubernetes does not support the tag '{Shorten(node.Tag.Value)}' for this value"
            );
        }
    }

    private static string? Short(TagName tag) =>
        tag.IsEmpty || tag.IsNonSpecific
            ? null
            : tag.Value.Replace("tag:yaml.org,2002:", string.Empty, StringComparison.Ordinal);

    private static string Shorten(string value) => value.Length <= 60 ? value : value[..57] + "…";
}
