using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Parses YAML and limits its size and depth. An alias counts as a copy, so code that follows aliases needs no limits
/// of its own.
/// </summary>
internal sealed class LimitedParser(
    string text,
    Func<Mark, string, Exception> invalid,
    Func<string, Exception> tooLarge
) : IParser
{
    public const int MaxValues = 1_000_000;
    public const int MaxDepth = 100; // The objects of Kubernetes have about 20 levels.

    private readonly Parser parser = new(new Scanner(new StringReader(text), skipComments: true));
    private readonly Dictionary<AnchorName, Size> anchors = [];
    private readonly List<Size> open = [new()]; // The whole text, and the mappings and lists around the current value.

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
                Add(anchors[scalar.Anchor] = new() { Values = 1, Characters = scalar.Value.Length });
                break;
            case NodeEvent start:
                Add(anchors[start.Anchor] = new() { Values = 1, Levels = 1 });
                open.Add(anchors[start.Anchor]);
                break;
            case MappingEnd or SequenceEnd:
                open.RemoveAt(open.Count - 1);
                break;
            case AnchorAlias { Value: var name, Start: var mark }:
                Size target = anchors.GetValueOrDefault(name)
                    ?? throw invalid(mark, $"no anchor '&{name}' precedes this alias");
                Add(
                    open.Contains(target)
                        ? throw invalid(mark, $"the alias '*{name}' is inside its own anchor, which makes it endless")
                        : target
                );
                break;
        }

        return open[0] switch
        {
            { Levels: > MaxDepth + 1 } => throw invalid(
                Current!.Start,
                $"the values are nested more than {MaxDepth} levels deep"
            ),
            { Values: > MaxValues } when Current is AnchorAlias => throw invalid(
                Current.Start,
                $"the aliases expand to more than {MaxValues} values"
            ),
            { Values: > MaxValues } => throw tooLarge($"The text has more than {MaxValues} values"),
            { Characters: > UserFile.MaxLength } => throw tooLarge(
                $"The aliases expand to more than {UserFile.MaxLength} characters"
            ),
            _ => hasMore,
        };
    }

    private void Add(Size size)
    {
        for (int level = 0; level < open.Count; level++)
        {
            open[level].Values += size.Values;
            open[level].Characters += size.Characters;
            open[level].Levels = Math.Max(open[level].Levels, open.Count - level + size.Levels);
        }
    }

    private sealed class Size
    {
        public int Values;
        public int Characters;
        public int Levels;
    }
}
