using static System.FormattableString;

namespace ConsulPets.Snapshots;

/// <summary>How a key, a config entry, or an intention to write compares with that of a running set.</summary>
internal enum KeyState
{
    New,
    Changed,
    Unwanted,
    Same,
    Locked,
    Unsupported,
    Withheld,
    Rejected,
    Conflict,
    Restored,
    Deleted,
    Missing,
    TooLarge,
    Unconfirmed,
    Misnamed,
    Header,
    CutOff,
}

/// <summary>Counts keys or other items by state, and keeps the first names for messages.</summary>
internal sealed class KeyTally(string singular = "key", string plural = "keys")
{
    private const int MaxNames = 20;

    private readonly Dictionary<KeyState, int> counts = [];
    private readonly List<(KeyState State, string Name)> names = [];

    public int this[KeyState state] => counts.GetValueOrDefault(state);

    public bool IsEmpty => counts.Count == 0;

    /// <summary>Returns the first names, and the number of the others.</summary>
    public static string List(IReadOnlyList<string> names) => FormatList(names.Take(MaxNames), names.Count);

    /// <summary>
    /// Returns the numbers of all items in a state, such as <c>2 keys and 1 intention</c>. Empty if there are none.
    /// </summary>
    public static string FormatCount(KeyState state, IEnumerable<KeyTally> tallies)
    {
        string[] parts = [.. tallies.Where(tally => tally[state] > 0).Select(tally => tally.FormatCount(state))];
        return parts.Length == 3 ? $"{parts[0]}, {parts[1]}, and {parts[2]}" : string.Join(" and ", parts);
    }

    public void Add(KeyState state, KeyEntry key)
    {
        counts[state] = this[state] + 1;
        if (this[state] <= MaxNames)
        {
            names.Add((state, $"'{key}'"));
        }
    }

    public string FormatCount(KeyState state) =>
        this[state] == 1 ? $"1 {singular}" : Invariant($"{this[state]} {plural}");

    public string FormatNames(KeyState state) =>
        FormatList(names.Where(key => key.State == state).Select(static key => key.Name), this[state]);

    public override string ToString() =>
        string.Join(
            '\n',
            counts.Keys.Order().Select(state => $"  {state} ({FormatCount(state)}): {FormatNames(state)}")
        );

    private static string FormatList(IEnumerable<string> shownNames, int count)
    {
        string list = string.Join(", ", shownNames);
        return count > MaxNames ? Invariant($"{list}, and {count - MaxNames} more (-Verbose lists all)") : list;
    }
}
