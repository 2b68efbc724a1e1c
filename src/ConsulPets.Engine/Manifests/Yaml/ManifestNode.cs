namespace ConsulPets.Engine.Manifests;

/// <summary>A YAML value and its position in the text.</summary>
internal abstract class ManifestNode
{
    /// <summary>The offset of the first character, including an anchor or a tag.</summary>
    public required int Start { get; init; }

    /// <summary>The offset after the last character.</summary>
    public abstract int End { get; }

    public required int Line { get; init; }

    public required int Column { get; init; }

    /// <summary>The mapping or list that contains the value; null for the root.</summary>
    public ManifestNode? Parent { get; set; }

    /// <summary>The position among the entries or items of the parent.</summary>
    public int Index { get; set; }

    /// <summary>The value itself, or the target of an alias.</summary>
    public virtual ManifestNode Value => this;

    public virtual bool IsNull => false;

    /// <summary>Returns the value and the mappings and lists around it.</summary>
    public IEnumerable<ManifestNode> AncestorsAndSelf() => (Parent?.AncestorsAndSelf() ?? []).Append(this);

    /// <summary>Returns the aliases in the text of the value.</summary>
    public IEnumerable<ManifestAlias> GetAliases() =>
        this switch
        {
            ManifestAlias alias => [alias],
            ManifestList list => list.Items.SelectMany(static item => item.GetAliases()),
            ManifestMap map => map.Entries.SelectMany(static entry => entry.Content.GetAliases()),
            _ => [],
        };
}

internal sealed class ManifestScalar(int end) : ManifestNode
{
    /// <summary>The text, without quotation marks.</summary>
    public required string Text { get; init; }

    /// <summary>Whether the text has no quotation marks, so that it can be a number, a Boolean, or null.</summary>
    public required bool IsPlain { get; init; }

    public string? Tag { get; init; }

    public bool HasAnchor { get; init; }

    public override int End => end;

    public override bool IsNull => IsPlain && Tag is null && Text is "" or "~" or "null" or "Null" or "NULL";
}

internal sealed class ManifestAlias(int end) : ManifestNode
{
    public required ManifestNode Target { get; init; }

    public override ManifestNode Value => Target;

    public override int End => end;

    public override bool IsNull => Target.IsNull;
}

internal sealed class ManifestList : ManifestNode
{
    private int flowEnd;

    public List<ManifestNode> Items { get; } = [];

    /// <summary>Whether the list has brackets.</summary>
    public required bool IsFlow { get; init; }

    public override int End => IsFlow ? flowEnd : Items.LastOrDefault()?.End ?? Start;

    public void Close(int end) => flowEnd = end;
}

internal sealed record ManifestEntry(ManifestScalar Key, ManifestNode Content)
{
    public int End => Math.Max(Content.End, Key.End);
}

internal sealed class ManifestMap : ManifestNode
{
    /// <summary>The key that merges other mappings (yaml.org/type/merge.html).</summary>
    public const string MergeKey = "<<";

    // Up to this number of keys, comparing all is faster than a dictionary.
    private const int DictionaryThreshold = 16;

    private Dictionary<string, ManifestEntry>? entriesByKey;
    private int flowEnd;

    public List<ManifestEntry> Entries { get; } = [];

    /// <summary>Whether the mapping has braces.</summary>
    public required bool IsFlow { get; init; }

    public override int End => IsFlow ? flowEnd : Entries.LastOrDefault()?.End ?? Start;

    public void Close(int end) => flowEnd = end;

    /// <summary>Returns an entry, but not of merged mappings.</summary>
    public ManifestEntry? FindEntry(string key) =>
        entriesByKey is null ? Entries.Find(entry => entry.Key.Text == key) : entriesByKey.GetValueOrDefault(key);

    /// <summary>Adds an entry. Returns false if its key is already used.</summary>
    public bool TryAdd(ManifestEntry entry)
    {
        if (entriesByKey is null && Entries.Count >= DictionaryThreshold)
        {
            entriesByKey = Entries.ToDictionary(static existingEntry => existingEntry.Key.Text);
        }

        bool isNew = FindEntry(entry.Key.Text) is null;
        entriesByKey?.TryAdd(entry.Key.Text, entry);
        Entries.Add(entry);
        return isNew;
    }

    /// <summary>Returns the merged mappings by precedence.</summary>
    public IEnumerable<ManifestMap> GetMergedMaps()
    {
        ManifestEntry? mergeEntry = FindEntry(MergeKey);
        if (mergeEntry is null || !mergeEntry.Key.IsPlain)
        {
            return [];
        }

        List<ManifestNode> nodes = mergeEntry.Content.Value is ManifestList list ? list.Items : [mergeEntry.Content];
        return nodes.Select(static node => node.Value).OfType<ManifestMap>();
    }
}
