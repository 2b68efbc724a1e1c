using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Edits parts of a manifest's text. Comments, order, quotation marks, and line endings stay as they are.
/// </summary>
internal sealed partial class ManifestEditor(string text, ManifestErrors errors)
{
    private readonly string newLine = DetectNewLine(text);

    // In JSON, all strings need quotation marks.
    private readonly bool isJson = text.AsSpan().TrimStart() is ['{' or '[', ..];
    private readonly List<(int Start, int End, string Text)> edits = [];

    // The indexes of removed children, by mapping or list.
    private readonly Dictionary<ManifestNode, SortedSet<int>> removedChildren = [];

    // The changed values, and the mappings and lists around them.
    private readonly HashSet<ManifestNode> editedNodes = [];
    private long insertedLength;

    public void Replace(ManifestScalar scalar, string value)
    {
        editedNodes.UnionWith(scalar.AncestorsAndSelf());
        edits.Add((GetValueStart(scalar), scalar.End, scalar.IsPlain && !isJson ? ToYaml(value) : ToJson(value)));
    }

    public void Replace(ManifestScalar scalar, int value)
    {
        editedNodes.UnionWith(scalar.AncestorsAndSelf());
        edits.Add((GetValueStart(scalar), scalar.End, value.ToString(CultureInfo.InvariantCulture)));
    }

    /// <summary>Removes an entry, and the mapping if it becomes empty.</summary>
    public void Remove(ManifestMap map, ManifestEntry entry) =>
        Remove(map, map.Entries.IndexOf(entry), map.Entries.Count);

    /// <summary>Removes an item, and the list if it becomes empty.</summary>
    public void Remove(ManifestList list, int index) => Remove(list, index, list.Items.Count);

    public void Insert(ManifestMap map, ManifestEntry after, string key, JsonNode value)
    {
        editedNodes.UnionWith(map.AncestorsAndSelf());
        if (map.IsFlow)
        {
            string keyText = isJson ? ToJson(key) : ToYaml(key);
            string entryText = $", {keyText}: {ToJson(value)}";
            CountInsertion(entryText.Length);
            edits.Add((after.End, after.End, entryText));
            return;
        }

        int offset = GetNextLineStart(SkipWhitespaceBackward(after.End));
        bool isAtLineStart = offset > 0 && text[offset - 1] == '\n';
        int indentation = map.Entries[0].Key.Column - 1;
        var insertion = new StringBuilder();
        foreach (string line in FormatEntry(key, value, indentation))
        {
            CountInsertion(line.Length + newLine.Length);
            insertion.Append(isAtLineStart ? line + newLine : newLine + line);
        }

        edits.Add((offset, offset, insertion.ToString()));
    }

    /// <summary>
    /// Returns the original text in which each alias of an edited value is replaced by a copy of that value, so that an
    /// edit affects only one place. Null if there is no such alias.
    /// </summary>
    public string? ExpandEditedAliases(IEnumerable<ManifestNode> documents)
    {
        var aliasEditor = new ManifestEditor(text, errors);
        foreach (ManifestAlias alias in documents.SelectMany(static document => document.GetAliases()))
        {
            if (editedNodes.Contains(alias.Target) || alias.Target.AncestorsAndSelf().Any(IsRemoved))
            {
                string json = ManifestJson.ToElement(alias, errors).GetRawText();
                aliasEditor.edits.Add((alias.Start, alias.End, json));
            }
        }

        return aliasEditor.edits.Count == 0 ? null : aliasEditor.Build();
    }

    /// <summary>Returns the edited text.</summary>
    public string Build()
    {
        foreach ((ManifestNode container, SortedSet<int> removedIndexes) in removedChildren)
        {
            // If the whole container is removed, its parent removes it.
            if (removedIndexes.Count < CountChildren(container) || container.Parent is null)
            {
                AddRemovalEdits(container, removedIndexes);
            }
        }

        var result = new StringBuilder(text.Length + 256);
        int position = 0;
        foreach (
            (int start, int end, string replacement) in edits
                .OrderBy(static edit => edit.Start)
                .ThenBy(static edit => edit.End)
        )
        {
            if (start < position)
            {
                // The edit is inside a removed part.
                continue;
            }

            result.Append(text, position, start - position).Append(replacement);
            position = end;
        }

        return result.Append(text, position, text.Length - position).ToString();
    }

    // Insertions can repeat a long value or a long indentation many times, so their total length is limited.
    private void CountInsertion(int length)
    {
        insertedLength += length;
        if (insertedLength > UserFile.MaxLength)
        {
            throw errors.CreateTooLargeError($"The conversion adds more than {UserFile.MaxLength} characters");
        }
    }

    private static string DetectNewLine(string text)
    {
        int lineFeed = text.IndexOf('\n');
        return lineFeed > 0 && text[lineFeed - 1] == '\r' ? "\r\n" : "\n";
    }

    private bool IsRemoved(ManifestNode node) =>
        node.Parent is not null
        && removedChildren.TryGetValue(node.Parent, out SortedSet<int>? indexes)
        && indexes.Contains(node.Index);

    private int GetValueStart(ManifestScalar scalar) =>
        scalar.Start + AnchorsAndTagsPattern().Match(text[scalar.Start..scalar.End]).Length;

    private void Remove(ManifestNode container, int index, int count)
    {
        if (!removedChildren.TryGetValue(container, out SortedSet<int>? removedIndexes))
        {
            removedIndexes = [];
            removedChildren[container] = removedIndexes;
        }

        editedNodes.UnionWith(container.AncestorsAndSelf());
        removedIndexes.Add(index);
        if (removedIndexes.Count == count && container.Parent is { } parent)
        {
            Remove(parent, container.Index, CountChildren(parent));
        }
    }

    private static int CountChildren(ManifestNode container) =>
        container is ManifestMap map ? map.Entries.Count : ((ManifestList)container).Items.Count;

    private (int Start, int End)[] GetChildRanges(ManifestNode container)
    {
        if (container is ManifestMap map)
        {
            return [.. map.Entries.Select(static entry => (entry.Key.Start, entry.End))];
        }

        var list = (ManifestList)container;
        if (list.IsFlow)
        {
            return [.. list.Items.Select(static item => (item.Start, item.End))];
        }

        return [.. list.Items.Select((item, index) => (GetDashOffset(list, index), item.End))];
    }

    private void AddRemovalEdits(ManifestNode container, SortedSet<int> removedIndexes)
    {
        bool isFlow = container is ManifestMap { IsFlow: true } or ManifestList { IsFlow: true };
        (int Start, int End)[] children = GetChildRanges(container);
        int lastKeptIndex = Enumerable
            .Range(0, children.Length)
            .LastOrDefault(index => !removedIndexes.Contains(index), -1);
        int nextKeptIndex = -1;
        foreach (int index in removedIndexes.Reverse().Where(index => !isFlow || index < lastKeptIndex))
        {
            (int start, int end) = children[index];
            if (index + 1 < children.Length && !removedIndexes.Contains(index + 1))
            {
                nextKeptIndex = index + 1;
            }
            int lineStart = isFlow ? start : text.LastIndexOf('\n', Math.Max(start - 1, 0)) + 1;
            if (!isFlow && string.IsNullOrWhiteSpace(text[lineStart..start]))
            {
                edits.Add((lineStart, GetNextLineStart(SkipWhitespaceBackward(end)), string.Empty));
                continue;
            }

            // After a dash or an opening bracket, the next child that stays takes this position.
            edits.Add((start, nextKeptIndex < 0 ? end : children[nextKeptIndex].Start, string.Empty));
        }

        if (isFlow && lastKeptIndex < children.Length - 1)
        {
            int tailStart = lastKeptIndex < 0 ? children[0].Start : children[lastKeptIndex].End;
            edits.Add((tailStart, children[^1].End, string.Empty));
        }
    }

    // Finds the dash of an item. Comments, anchors, and tags before it can contain dashes too.
    private int GetDashOffset(ManifestList list, int index)
    {
        int offset = index == 0 ? list.Start : list.Items[index - 1].End;
        while (text[offset] != '-')
        {
            offset = text[offset] switch
            {
                '#' => GetNextLineStart(offset),
                '&' or '!' => offset + text.AsSpan(offset).IndexOfAny(' ', '\n', '\r'),
                _ => offset + 1,
            };
        }

        return offset;
    }

    // The end of a block scalar includes the blank lines after it.
    private int SkipWhitespaceBackward(int end)
    {
        while (end > 0 && char.IsWhiteSpace(text[end - 1]))
        {
            end--;
        }

        return end;
    }

    private int GetNextLineStart(int offset)
    {
        int end = text.IndexOf('\n', offset);
        return end < 0 ? text.Length : end + 1;
    }

    private static IEnumerable<string> FormatEntry(string key, JsonNode? value, int indentation)
    {
        string blanks = new(' ', indentation);
        if (value is not JsonObject { Count: > 0 } map)
        {
            return [$"{blanks}{ToYaml(key)}: {ToYaml(value)}"];
        }

        IEnumerable<string> childLines = map.SelectMany(entry => FormatEntry(entry.Key, entry.Value, indentation + 2));
        return childLines.Prepend($"{blanks}{ToYaml(key)}:");
    }

    // JSON is valid YAML. Strings that YAML cannot misread need no quotation marks.
    private static string ToYaml(JsonNode? value)
    {
        bool isPlain =
            value is JsonValue scalar
            && scalar.TryGetValue(out string? text)
            && PlainScalarPattern().IsMatch(text)
            && !KeywordPattern().IsMatch(text);
        return isPlain ? value!.ToString() : ToJson(value);
    }

    private static string ToJson(JsonNode? value) => value?.ToJsonString(JsonObjects.Readable) ?? "null";

    // Anchors and tags before the value.
    [GeneratedRegex(@"^([&!]\S*\s+)*", RegexOptions.CultureInvariant)]
    private static partial Regex AnchorsAndTagsPattern();

    [GeneratedRegex("^[A-Za-z/][A-Za-z0-9/._:-]*(?<!:)$", RegexOptions.CultureInvariant)]
    private static partial Regex PlainScalarPattern();

    [GeneratedRegex("^(y|n|yes|no|on|off|true|false|null)$", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex KeywordPattern();
}
