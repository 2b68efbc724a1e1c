using static System.FormattableString;

namespace ConsulPets.Snapshots;

/// <summary>How a key of a snapshot compares with that of a running set.</summary>
internal enum KeyState
{
    New,
    Changed,
    Same,
    Locked,
    Unsupported,
    Rejected,
    Conflict,
    Restored,
}

/// <summary>Counts keys by state, and keeps the first names for messages.</summary>
internal sealed class KeyTally
{
    private const int ShownNames = 20;

    private readonly Dictionary<KeyState, int> counts = [];
    private readonly List<(KeyState State, string Name)> names = [];

    public int this[KeyState state] => counts.GetValueOrDefault(state);

    public void Add(KeyState state, KeyEntry key)
    {
        counts[state] = this[state] + 1;
        if (this[state] <= ShownNames)
        {
            names.Add((state, $"'{key}'"));
        }
    }

    public string CountOf(KeyState state) => this[state] == 1 ? "1 key" : Invariant($"{this[state]} keys");

    public string NamesOf(KeyState state) =>
        string.Join(", ", names.Where(key => key.State == state).Select(static key => key.Name))
        + (this[state] > ShownNames ? Invariant($", and {this[state] - ShownNames} more (-Verbose lists all)") : null);

    public override string ToString() => string.Join('\n', counts.Keys.Order().Select(state => $"  {state} ({CountOf(state)}): {NamesOf(state)}"));
}
