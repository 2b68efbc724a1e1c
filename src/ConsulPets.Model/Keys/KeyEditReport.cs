using ConsulPets.Snapshots;

namespace ConsulPets.Keys;

/// <summary>What a command does with its keys.</summary>
internal enum KeyEditKind
{
    /// <summary>Writes each key that it can.</summary>
    Write,

    /// <summary>Deletes each key that it can.</summary>
    Delete,

    /// <summary>Writes and deletes keys as one change, and stops if it must skip a key.</summary>
    Import,
}

/// <summary>The state of each key of one target, as a plan and as a result. It never shows a value.</summary>
/// <param name="target">The pet set or the address, as part of a sentence.</param>
internal sealed class KeyEditReport(string target, KeyEditKind kind)
{
    private static readonly Dictionary<KeyState, (string Label, string Problem, string Action)> Refusals = new()
    {
        [KeyState.Missing] = (
            "not found",
            "it does not exist",
            "Check the case. The command has no wildcards. To delete several keys, pipe them from Get-ConsulKey."
        ),
        [KeyState.Conflict] = (
            "changed since it was read",
            "it has changed since it was read",
            "Read the key again with Get-ConsulKey, check its value, and retry."
        ),
        [KeyState.Locked] = (
            "locked",
            "a session holds it as a lock",
            "Wait until the client releases its lock, or use -Force."
        ),
        [KeyState.TooLarge] = (
            "too large",
            "its value is larger than the servers allow",
            "Store a smaller value, or raise the setting 'limits.kv_max_value_size' of the servers."
        ),
        [KeyState.Unsupported] = (
            "too large for its name",
            "a value of this size needs a URL, and a URL cannot contain this name",
            "Write the value under another name."
        ),
        [KeyState.Rejected] = (
            "invalid name",
            "Consul rejects its name",
            "Specify another name. To delete an old key with this name, use Remove-ConsulKey."
        ),
        [KeyState.Misnamed] = (
            "misleading name",
            "applications that read a similar name would not find this new key",
            "Correct the name. To create the key anyway, write only this key with -Force."
        ),
        [KeyState.CutOff] = (
            "no value",
            "the last row ends without a value, and the key has one",
            "To empty the value, end the last row of the CSV file with a comma and a line break."
        ),
        [KeyState.Header] = (
            "repeated header",
            "its row repeats the header of the table",
            "Remove that row. To create the key anyway, write only this key with -Force."
        ),
    };

    private const string RejectedDeletionAction =
        "Leave the key, which no client can read by its name. Or delete it when the other keys are gone.";

    private readonly Dictionary<string, KeyState> states = [];
    private readonly Dictionary<string, string> explanations = [];

    public bool HasPendingKeys => states.Values.Any(IsPending);

    /// <summary>Whether an import has met a key that it must skip, so that it changes no more keys.</summary>
    public bool IsBlocked { get; private set; }

    public bool HasPendingDeletions => states.ContainsValue(KeyState.Unwanted);

    /// <summary>Whether the count of the result names keys, which a log then needs.</summary>
    public bool NamesDeletedKeys => kind == KeyEditKind.Import && states.ContainsValue(KeyState.Deleted);

    private string Verb =>
        kind switch
        {
            KeyEditKind.Write => "write",
            KeyEditKind.Delete => "delete",
            _ => "change",
        };

    public KeyState this[string name]
    {
        get => states[name];
        set
        {
            states[name] = value;
            IsBlocked |= kind == KeyEditKind.Import && Refusals.ContainsKey(value);
        }
    }

    /// <summary>Returns whether the command still has to write or delete a key.</summary>
    public static bool IsPending(KeyState state) => state is KeyState.New or KeyState.Changed or KeyState.Unwanted;

    /// <summary>Returns whether the command still has to overwrite or delete a key that exists.</summary>
    public static bool IsReplaced(KeyState state) => state is KeyState.Changed or KeyState.Unwanted;

    /// <summary>Adds a sentence to the error for a key that cannot be deleted because of its name.</summary>
    public void Explain(string name, string obstacle) => explanations[name] = $" {obstacle}";

    /// <summary>Returns whether a key is as the user wants it.</summary>
    public static bool IsDone(KeyState state) => state is KeyState.Restored or KeyState.Deleted or KeyState.Same;

    /// <summary>Returns the names of the keys in some states, in the order of the input.</summary>
    public IEnumerable<string> GetNames(Func<KeyState, bool> isSelected) =>
        states.Where(key => isSelected(key.Value)).Select(static key => key.Key);

    public static string GetLabel(KeyState state) =>
        state switch
        {
            KeyState.New => "new",
            KeyState.Changed => "changed",
            KeyState.Unwanted => "delete",
            KeyState.Same => "equal",
            KeyState.Restored => "written",
            KeyState.Deleted => "deleted",
            KeyState.Unconfirmed => "unknown, because Consul did not respond",
            _ => $"skipped, {Refusals[state].Label}",
        };

    public string DescribePlan()
    {
        string action = kind switch
        {
            KeyEditKind.Write => "Write keys to",
            KeyEditKind.Delete => "Delete keys from",
            _ => "Import keys into",
        };
        return $"{action} {target}:{ListKeys(states, GetLabel)}";
    }

    /// <summary>Returns how many keys were written or deleted.</summary>
    public string DescribeCount()
    {
        KeyTally tally = Count(states);
        string deletion = $"Deleted {tally.FormatCount(KeyState.Deleted)}";
        if (kind == KeyEditKind.Delete)
        {
            return $"{deletion} from {target}.";
        }

        string result = $"Wrote {tally.FormatCount(KeyState.Restored)} to {target}.";
        if (NamesDeletedKeys)
        {
            result += $" {deletion}: {tally.FormatNames(KeyState.Deleted)}.";
        }

        return tally[KeyState.Same] == 0 ? result : $"{result} Already equal: {tally.FormatCount(KeyState.Same)}.";
    }

    /// <summary>Returns that number, and the names of the keys that are left after a failure.</summary>
    public string DescribeResult()
    {
        Dictionary<string, KeyState> remainingKeys = states
            .Where(static key => !IsDone(key.Value))
            .ToDictionary(
                static key => key.Key,
                static key => key.Value == KeyState.Changed ? KeyState.New : key.Value
            );
        return DescribeCount() + ListKeys(remainingKeys, GetRemainingLabel);

        static string GetRemainingLabel(KeyState state) =>
            state switch
            {
                KeyState.New => "not written",
                KeyState.Unwanted => "not deleted",
                _ => GetLabel(state),
            };
    }

    /// <summary>Returns an error for each key that was skipped.</summary>
    public IEnumerable<ConsulPetsException> CreateErrors() =>
        from key in states
        where Refusals.ContainsKey(key.Value)
        let refusal = Refusals[key.Value]
        let explanation = explanations.GetValueOrDefault(key.Key)
        select new ConsulPetsException(
            key.Value == KeyState.Missing ? ErrorId.KeyNotFound : ErrorId.KeyNotChanged,
            $"Cannot {Verb} the key '{new KeyEntry(key.Key, [])}' of {target}, "
                + $"because {refusal.Problem}.{explanation ?? DescribeName(key.Key, key.Value)}",
            explanation is null ? refusal.Action : RejectedDeletionAction,
            key.Key
        );

    /// <summary>Throws the error for the first key that blocks an import.</summary>
    /// <exception cref="ConsulPetsException">KeyNotChanged.</exception>
    public void ThrowIfBlocked()
    {
        if (IsBlocked)
        {
            throw CreateErrors().First();
        }
    }

    private static string? DescribeName(string name, KeyState state)
    {
        string likelyName = LikelyKeyName.Find(name);
        if (state == KeyState.Misnamed && name.Contains('\uFFFD'))
        {
            return " The name has U+FFFD, which 'consul kv export' writes in place of a byte that is not UTF-8.";
        }

        if (state is not (KeyState.Misnamed or KeyState.Rejected) || likelyName == name)
        {
            return null;
        }

        string? cause = InvisibleCharacter.Find(name) is { } character ? $" The name has {character}." : null;
        return $"{cause} Did you mean '{new KeyEntry(likelyName, [])}'?";
    }

    private static string ListKeys(Dictionary<string, KeyState> keys, Func<KeyState, string> getLabel)
    {
        KeyTally tally = Count(keys);
        return string.Concat(
            from state in keys.Values.Distinct().Order()
            select $"\n  {getLabel(state)} ({tally.FormatCount(state)}): {tally.FormatNames(state)}"
        );
    }

    private static KeyTally Count(Dictionary<string, KeyState> keys)
    {
        var tally = new KeyTally();
        foreach ((string name, KeyState state) in keys)
        {
            tally.Add(state, new KeyEntry(name, []));
        }

        return tally;
    }
}
