using ConsulPets.Snapshots;

namespace ConsulPets.Keys;

/// <summary>A key that a command writes or deletes.</summary>
/// <param name="Value">Null to delete the key.</param>
/// <param name="Flags">Null to keep the flags that the key has.</param>
internal sealed record KeyEdit(string Name, byte[]? Value = null, ulong? Flags = null)
{
    /// <summary>Whether the name is from Consul. A person can type a leading slash that is not part of it.</summary>
    public bool HasExactName { get; init; }

    /// <summary>Whether the name is from an export and has U+FFFD, which can stand for bytes that were lost.</summary>
    public bool CanBeRenamed { get; init; }

    /// <summary>Whether the key is from a row that repeats the header of its table.</summary>
    public bool IsHeader { get; init; }

    /// <summary>Whether the value is from the end of a table, where an empty cell looks like a missing one.</summary>
    public bool CanBeCutOff { get; init; }

    /// <summary>Where the key was read, and its index at that time. Null if it is not a live key.</summary>
    public (DataLocation Location, long Index)? LastRead { get; init; }

    /// <summary>Returns each key once.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static KeyEdit[] GetDistinct(IEnumerable<KeyEdit> edits)
    {
        var editsByName = new Dictionary<string, KeyEdit>();
        foreach (KeyEdit edit in edits)
        {
            KeyEdit first = editsByName.GetValueOrDefault(edit.Name, edit);
            if (first.Flags != edit.Flags || !first.Value.AsSpan().SequenceEqual(edit.Value))
            {
                throw new ConsulPetsException(
                    ErrorId.InvalidArgument,
                    $"The input has the key '{edit.ToEntry(null)}' twice, with different values or flags.",
                    "Remove one of the two from the input.",
                    edit.Name
                );
            }

            editsByName[edit.Name] = first.LastRead is null ? edit : first;
        }

        return [.. editsByName.Values];
    }

    /// <summary>Returns the operation for a transaction, which fails if the key changes after this call.</summary>
    public KeyEntry ToEntry(KeyEntry? currentKey) =>
        new(Name, Value ?? [])
        {
            Flags = Flags ?? currentKey?.Flags ?? 0,
            Index = currentKey?.Index ?? 0,
            IsDeletion = Value is null,
        };

    /// <summary>Returns New, Changed, or Unwanted if the command can change the key, or else the reason.</summary>
    /// <param name="isOwnSet">Whether the target is the set from which the key was read.</param>
    public KeyState Compare(KeyEntry? currentKey, bool isOwnSet, bool force, long maxValueBytes)
    {
        if (IsHeader && currentKey is null && !force)
        {
            return KeyState.Header;
        }

        KeyState state = KeyRestoreRules.Compare(ToEntry(currentKey), currentKey);
        if (state == KeyState.Rejected)
        {
            return state;
        }

        if (Value is null && currentKey is null)
        {
            return KeyState.Missing;
        }

        // Even an equal value is a conflict, because two clients can have incremented the same counter.
        if (isOwnSet && LastRead?.Index != currentKey?.Index)
        {
            return KeyState.Conflict;
        }

        if (Value is not null && state == KeyState.Same)
        {
            return state;
        }

        if (CanBeCutOff && currentKey is { Value.Length: > 0 })
        {
            return KeyState.CutOff;
        }

        if (Value?.Length > maxValueBytes)
        {
            return KeyState.TooLarge;
        }

        if (state == KeyState.New && !force && HasMisleadingName())
        {
            return KeyState.Misnamed;
        }

        if (state is KeyState.New or KeyState.Unsupported)
        {
            return state;
        }

        if (currentKey!.IsLocked && !force)
        {
            return KeyState.Locked;
        }

        return Value is null ? KeyState.Unwanted : KeyState.Changed;
    }

    private bool HasMisleadingName() => CanBeRenamed || (!HasExactName && LikelyKeyName.Find(Name) != Name);
}
