namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>Checks that two commands never work on a set at the same time.</summary>
internal sealed class ConcurrentWriteChecker
{
    private readonly List<(string Name, Func<bool> IsRunning)> writers = [];
    private volatile string? leaseHolder;

    public void RecordLeaseWrite(string name) => leaseHolder = name;

    /// <summary>Records that a command has changed the set, and returns the rule that this breaks.</summary>
    public string? CheckWrite(string name, Func<bool> isRunning)
    {
        lock (writers)
        {
            string? violation = null;
            if (writers is [.., var lastWriter] && lastWriter.Name != name)
            {
                if (writers.Exists(writer => writer.Name == name))
                {
                    violation = $"{name} changed the set again after {lastWriter.Name} did";
                }
                else if (lastWriter.IsRunning() && leaseHolder != name)
                {
                    violation = $"{name} changed the set without the Lease, while {lastWriter.Name} was working on it";
                }
            }

            writers.Add((name, isRunning));
            return violation;
        }
    }
}
