using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Parses YAML and limits its size and depth. An alias counts as a copy, so code that follows aliases needs no limits
/// of its own.
/// </summary>
internal sealed class LimitedParser(
    string text,
    Func<Mark, string, Exception> createSyntaxError,
    Func<string, Exception> createSizeError
) : IParser
{
    public const int MaxValues = 1_000_000;
    public const int MaxDepth = 100; // The objects of Kubernetes have about 20 levels.

    private readonly Parser parser = new(new Scanner(new StringReader(text), skipComments: true));
    private readonly Dictionary<AnchorName, Size> anchors = [];

    // The whole text, and the mappings and lists around the current value.
    private readonly List<Size> openNodes = [new()];

    public ParsingEvent? Current => parser.Current;

    public bool MoveNext()
    {
        bool hasMore = parser.MoveNext();
        switch (Current)
        {
            case DocumentStart:
                anchors.Clear();
                break;
            case Scalar scalar:
                anchors[scalar.Anchor] = new Size { Values = 1, Characters = scalar.Value.Length };
                Add(anchors[scalar.Anchor]);
                break;
            case NodeEvent start:
                anchors[start.Anchor] = new Size { Values = 1, Levels = 1 };
                Add(anchors[start.Anchor]);
                openNodes.Add(anchors[start.Anchor]);
                break;
            case MappingEnd or SequenceEnd:
                openNodes.RemoveAt(openNodes.Count - 1);
                break;
            case AnchorAlias { Value: var name, Start: var mark }:
                // The messages omit the name, because YAML reads a password that starts with '*' as an alias.
                Size target = anchors.GetValueOrDefault(name)
                    ?? throw createSyntaxError(mark, "no anchor precedes this alias");
                if (openNodes.Contains(target))
                {
                    throw createSyntaxError(mark, "the alias is inside its own anchor, which makes it endless");
                }

                Add(target);
                break;
        }

        return openNodes[0] switch
        {
            { Levels: > MaxDepth + 1 } => throw createSyntaxError(
                Current!.Start,
                $"the values are nested more than {MaxDepth} levels deep"
            ),
            { Values: > MaxValues } when Current is AnchorAlias => throw createSyntaxError(
                Current.Start,
                $"the aliases expand to more than {MaxValues} values"
            ),
            { Values: > MaxValues } => throw createSizeError($"The text has more than {MaxValues} values"),
            { Characters: > UserFile.MaxLength } => throw createSizeError(
                $"The aliases expand to more than {UserFile.MaxLength} characters"
            ),
            _ => hasMore,
        };
    }

    private void Add(Size size)
    {
        for (int level = 0; level < openNodes.Count; level++)
        {
            openNodes[level].Values += size.Values;
            openNodes[level].Characters += size.Characters;
            openNodes[level].Levels = Math.Max(openNodes[level].Levels, openNodes.Count - level + size.Levels);
        }
    }

    private sealed class Size
    {
        public int Values;
        public int Characters;
        public int Levels;
    }
}
