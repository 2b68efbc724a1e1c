using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Decides whether a number of servers is useful.</summary>
internal static class SizeRules
{
    public static string DescribeEvenSize(int size) =>
        Invariant($"{size} servers tolerate the same number of failures as {Phrases.Count(size - 1, "server")}.");

    /// <param name="force">Whether to accept an even number.</param>
    /// <param name="otherServers">The number of servers that other sets add to the Consul cluster.</param>
    public static PlanRefusal? CheckReplicas(int replicas, bool force, int otherServers = 0)
    {
        if (replicas < 1)
        {
            return new PlanRefusal(
                ErrorId.ReplicasInvalid,
                "A pet set needs at least one server.",
                "Specify 3 or 5 servers with -Replicas."
            );
        }

        return (replicas + otherServers) % 2 == 0 && !force
            ? new PlanRefusal(
                ErrorId.EvenReplicas,
                DescribeEvenSize(replicas + otherServers),
                Invariant($"Specify {replicas - 1} or {replicas + 1} servers. To use {replicas} anyway, use -Force.")
            )
            : null;
    }
}
