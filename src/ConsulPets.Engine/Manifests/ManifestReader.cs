using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Reads YAML or JSON into values with positions. Unlike the tree of YamlDotNet, it limits size and depth, does not expand aliases, and reports unrendered
/// templates.
/// </summary>
internal sealed class ManifestReader
{
    /// <summary>The maximum number of characters. An object in Kubernetes has at most 1.5 MB.</summary>
    public const int MaxLength = 16 * 1024 * 1024;

    // The objects of Kubernetes have about 20 levels.
    private const int MaxDepth = 100;

    // Up to this number of keys, comparing all pairs is faster than a set.
    private const int FewKeys = 16;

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
        if (text.Length > MaxLength)
        {
            throw errors.TooLarge(FormattableString.Invariant($"The manifest has {text.Length} characters, and the limit is {MaxLength}"));
        }

        var reader = new ManifestReader(YamlPreprocessor.Prepare(text, errors), errors);
        reader.Run();
        return reader.documents;
    }

    private void Run()
    {
        using var input = new StringReader(text);
        var parser = new Parser(new Scanner(input, skipComments: true));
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
            throw SyntaxErrorTranslator.Translate(text, errors, exception.Start.Line, exception.Start.Column, exception.Message, line);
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
            case DocumentStart:
                anchors.Clear();
                break;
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
                CheckKeys((ManifestMap)open.Peek().Node);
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
        if (open.Count == MaxDepth)
        {
            throw errors.Invalid(line, column, FormattableString.Invariant($"the values are nested more than {MaxDepth} levels deep"));
        }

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
            throw errors.Invalid(line, column, "the text contains a no-break space, as web pages do, so replace it with a normal space");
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

    private ManifestAlias AliasOf(AnchorAlias alias)
    {
        if (!anchors.TryGetValue(alias.Value.Value, out ManifestNode? target))
        {
            throw errors.Invalid(line, column, $"no anchor '&{alias.Value.Value}' precedes this alias");
        }

        return open.Any(outer => ReferenceEquals(outer.Node, target))
            ? throw errors.Invalid(line, column, $"the alias '*{alias.Value.Value}' is inside its own anchor, which makes it endless")
            : new ManifestAlias((int)alias.End.Index)
            {
                Target = target,
                Start = (int)alias.Start.Index,
                Line = (int)line,
                Column = (int)column,
            };
    }

    private void Put(ManifestNode node, NodeEvent? found)
    {
        if (open.Count == 0)
        {
            documents.Add(node);
        }
        else if (open.Peek() is { Node: ManifestList list })
        {
            node.Parent = list;
            list.Items.Add(node);
        }
        else if (open.Pop() is { Node: ManifestMap map } frame)
        {
            node.Parent = map;
            if (frame.Key is null)
            {
                open.Push((map, node as ManifestScalar ?? throw InvalidKey(map, node)));
            }
            else
            {
                map.Entries.Add(new ManifestEntry(frame.Key, node));
                open.Push((map, null));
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

    private void CheckKeys(ManifestMap map)
    {
        List<ManifestEntry> entries = map.Entries;
        HashSet<string>? seen = entries.Count > FewKeys ? new(entries.Count, StringComparer.Ordinal) : null;
        for (int index = 0; index < entries.Count; index++)
        {
            string key = entries[index].Key.Text;
            if (seen is not null ? !seen.Add(key) : entries.FindIndex(entry => entry.Key.Text == key) < index)
            {
                throw errors.Invalid(entries[index].Key, $"the key '{Shorten(key)}' is used twice");
            }
        }
    }

    private void CheckTag(NodeEvent node, params string[] known)
    {
        if (Short(node.Tag) is { } tag && !known.Contains(tag))
        {
            throw errors.Invalid(line, column, $"Kubernetes does not support the tag '{Shorten(node.Tag.Value)}' for this value");
        }
    }

    private static string? Short(TagName tag) =>
        tag.IsEmpty || tag.IsNonSpecific ? null : tag.Value.Replace("tag:yaml.org,2002:", string.Empty, StringComparison.Ordinal);

    private static string Shorten(string value) => value.Length <= 60 ? value : value[..57] + "…";
}
