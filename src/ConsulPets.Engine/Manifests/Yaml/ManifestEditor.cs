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
    private readonly string newLine =
        text.IndexOf('\n') is > 0 and int index && text[index - 1] == '\r' ? "\r\n" : "\n";

    // In JSON, all strings need quotation marks.
    private readonly bool isJson = text.AsSpan().TrimStart() is ['{' or '[', ..];
    private readonly List<(int Start, int End, string Text)> edits = [];

    // The indexes of removed children, by mapping or list.
    private readonly Dictionary<ManifestNode, SortedSet<int>> removed = [];

    // The changed values, and the mappings and lists around them.
    private readonly HashSet<ManifestNode> edited = [];
    private long added;

    public void Replace(ManifestScalar scalar, string value)
    {
        edited.UnionWith(scalar.WithParents());
        edits.Add((ValueStart(scalar), scalar.End, scalar.IsPlain && !isJson ? Yaml(value) : Json(value)));
    }

    public void Replace(ManifestScalar scalar, int value)
    {
        edited.UnionWith(scalar.WithParents());
        edits.Add((ValueStart(scalar), scalar.End, value.ToString(CultureInfo.InvariantCulture)));
    }

    /// <summary>Removes an entry, and the mapping if it becomes empty.</summary>
    public void Remove(ManifestMap map, ManifestEntry entry) =>
        Remove(map, map.Entries.IndexOf(entry), map.Entries.Count);

    /// <summary>Removes an item, and the list if it becomes empty.</summary>
    public void Remove(ManifestList list, int index) => Remove(list, index, list.Items.Count);

    public void Insert(ManifestMap map, ManifestEntry after, string key, JsonNode value)
    {
        edited.UnionWith(map.WithParents());
        if (map.IsFlow)
        {
            edits.Add((after.End, after.End, Counted($", {(isJson ? Json(key) : Yaml(key))}: {Json(value)}")));
            return;
        }

        int offset = NextLine(Trimmed(after.End));
        string lines = string.Concat(
            Lines(key, value, map.Entries[0].Key.Column - 1).Select(line => Counted(line + newLine))
        );
        edits.Add(
            offset > 0 && text[offset - 1] == '\n'
                ? (offset, offset, lines)
                : (offset, offset, newLine + lines[..^newLine.Length])
        );
    }

    /// <summary>
    /// Returns the original text with copies for the aliases of edited values, so that each edit has one effect. Null
    /// without any.
    /// </summary>
    public string? ExpandEditedAliases(IEnumerable<ManifestNode> documents)
    {
        ManifestAlias[] aliases =
        [
            .. documents
                .SelectMany(static document => document.Aliases())
                .Where(alias => edited.Contains(alias.Target) || alias.Target.WithParents().Any(IsRemoved)),
        ];
        var copy = new ManifestEditor(text, errors);
        copy.edits.AddRange(
            aliases.Select(alias => (alias.Start, alias.End, ManifestJson.Element(alias, errors).GetRawText()))
        );
        return aliases.Length == 0 ? null : copy.Build();

        bool IsRemoved(ManifestNode node) =>
            node.Parent is { } parent && removed.GetValueOrDefault(parent)?.Contains(node.Index) == true;
    }

    /// <summary>Returns the edited text.</summary>
    public string Build()
    {
        foreach ((ManifestNode container, SortedSet<int> gone) in removed)
        {
            // If the whole container is removed, its parent removes it.
            if (gone.Count < Count(container) || container.Parent is null)
            {
                RemoveFrom(container, gone);
            }
        }

        var result = new StringBuilder(text.Length + 256);
        int done = 0;
        foreach (
            (int start, int end, string replacement) in edits
                .OrderBy(static edit => edit.Start)
                .ThenBy(static edit => edit.End)
        )
        {
            if (start < done)
            {
                // The edit is inside a removed part.
                continue;
            }

            result.Append(text, done, start - done).Append(replacement);
            done = end;
        }

        return result.Append(text, done, text.Length - done).ToString();
    }

    // Insertions can repeat a long value or a long indentation many times.
    private string Counted(string insertion) =>
        (added += insertion.Length) <= UserFile.MaxLength
            ? insertion
            : throw errors.TooLarge($"The conversion adds more than {UserFile.MaxLength} characters");

    private int ValueStart(ManifestScalar scalar) =>
        scalar.Start + Properties().Match(text[scalar.Start..scalar.End]).Length;

    private void Remove(ManifestNode container, int index, int count)
    {
        if (!removed.TryGetValue(container, out SortedSet<int>? gone))
        {
            removed[container] = gone = [];
        }

        edited.UnionWith(container.WithParents());
        gone.Add(index);
        if (gone.Count == count && container.Parent is { } parent)
        {
            Remove(parent, container.Index, Count(parent));
        }
    }

    private static int Count(ManifestNode container) =>
        (container as ManifestMap)?.Entries.Count ?? ((ManifestList)container).Items.Count;

    private void RemoveFrom(ManifestNode container, SortedSet<int> gone)
    {
        bool isFlow = container is ManifestMap { IsFlow: true } or ManifestList { IsFlow: true };
        (int Start, int End)[] children = container is ManifestMap map
            ? [.. map.Entries.Select(static entry => (entry.Key.Start, entry.End))]
            :
            [
                .. ((ManifestList)container).Items.Select(
                    (item, index) => (isFlow ? item.Start : Dash((ManifestList)container, index), item.End)
                ),
            ];
        int lastKept = Enumerable.Range(0, children.Length).LastOrDefault(index => !gone.Contains(index), -1);
        int next = -1;
        foreach (int index in gone.Reverse().Where(index => !isFlow || index < lastKept))
        {
            (int start, int end) = children[index];
            next = index + 1 < children.Length && !gone.Contains(index + 1) ? index + 1 : next;
            int lineStart = isFlow ? start : text.LastIndexOf('\n', Math.Max(start - 1, 0)) + 1;
            if (!isFlow && string.IsNullOrWhiteSpace(text[lineStart..start]))
            {
                edits.Add((lineStart, NextLine(Trimmed(end)), string.Empty));
                continue;
            }

            // After a dash or an opening bracket, the next child that stays takes this position.
            edits.Add((start, next < 0 ? end : children[next].Start, string.Empty));
        }

        if (isFlow && lastKept < children.Length - 1)
        {
            edits.Add((lastKept < 0 ? children[0].Start : children[lastKept].End, children[^1].End, string.Empty));
        }
    }

    // Finds the dash of an item. Comments, anchors, and tags before it can contain dashes too.
    private int Dash(ManifestList list, int index)
    {
        int place = index == 0 ? list.Start : list.Items[index - 1].End;
        while (text[place] != '-')
        {
            place = text[place] switch
            {
                '#' => NextLine(place),
                '&' or '!' => place + text.AsSpan(place).IndexOfAny(' ', '\n', '\r'),
                _ => place + 1,
            };
        }

        return place;
    }

    // The end of a block scalar includes the blank lines after it.
    private int Trimmed(int end)
    {
        while (end > 0 && char.IsWhiteSpace(text[end - 1]))
        {
            end--;
        }

        return end;
    }

    private int NextLine(int offset)
    {
        int end = text.IndexOf('\n', offset);
        return end < 0 ? text.Length : end + 1;
    }

    private static IEnumerable<string> Lines(string key, JsonNode? value, int indentation)
    {
        string blanks = new(' ', indentation);
        return value is JsonObject { Count: > 0 } map
            ? map.SelectMany(entry => Lines(entry.Key, entry.Value, indentation + 2)).Prepend($"{blanks}{Yaml(key)}:")
            : [$"{blanks}{Yaml(key)}: {Yaml(value)}"];
    }

    // JSON is valid YAML. Strings that YAML cannot misread need no quotation marks.
    private static string Yaml(JsonNode? value)
    {
        bool isPlain =
            value is JsonValue scalar
            && scalar.TryGetValue(out string? text)
            && Plain().IsMatch(text)
            && !Ambiguous().IsMatch(text);
        return isPlain ? value!.ToString() : Json(value);
    }

    private static string Json(JsonNode? value) => value?.ToJsonString(JsonObjects.Readable) ?? "null";

    // Anchors and tags before the value.
    [GeneratedRegex(@"^([&!]\S*\s+)*", RegexOptions.CultureInvariant)]
    private static partial Regex Properties();

    [GeneratedRegex("^[A-Za-z/][A-Za-z0-9/._:-]*(?<!:)$", RegexOptions.CultureInvariant)]
    private static partial Regex Plain();

    [GeneratedRegex("^(y|n|yes|no|on|off|true|false|null)$", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex Ambiguous();
}
