namespace ConsulPets;

/// <summary>
/// The voters of a Raft configuration. Servers that fail without leaving stay voters, so they count. Non-voters do not
/// (developer.hashicorp.com/consul/docs/architecture/consensus).
/// </summary>
internal sealed record RaftQuorum(int Voters, int HealthyVoters)
{
    /// <summary>Healthy voters that are needed to elect a leader and to write.</summary>
    public int Required => Majority(Voters);

    /// <summary>Healthy voters that can fail without losing quorum. Negative if quorum is lost.</summary>
    public int Tolerance => HealthyVoters - Required;

    public bool HasQuorum => Tolerance >= 0;

    /// <summary>The numbers as a sentence.</summary>
    public string Summary =>
        $"{HealthyVoters} of {Phrases.Count(Voters, "voter")} {(Voters == 1 ? "is" : "are")} healthy, "
        + $"and {Phrases.Required(Required)}.";

    /// <summary>The majority of a number of voters.</summary>
    public static int Majority(int voters)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(voters);
        return (voters / 2) + 1;
    }

    /// <summary>
    /// Returns whether voters can be removed: the current configuration must agree, and the remaining one needs its own
    /// quorum.
    /// </summary>
    public bool CanRemove(int voters, int healthyVoters) =>
        HasQuorum && Voters > voters && new RaftQuorum(Voters - voters, HealthyVoters - healthyVoters).HasQuorum;

    /// <summary>
    /// Healthy voters stop without leaving: a lost node, SIGKILL, or <c>leave_on_terminate</c> is off.
    /// </summary>
    public RaftQuorum AfterStop(int healthyVoters) => this with { HealthyVoters = HealthyVoters - healthyVoters };

    /// <summary>
    /// Healthy voters leave one after another (<c>leave_on_terminate</c>, <c>consul leave</c>). Each must be removed by
    /// the previous configuration (hashicorp/consul, agent/consul/server.go, Leave).
    /// </summary>
    /// <returns>Null if quorum is lost at any step.</returns>
    public RaftQuorum? AfterLeave(int healthyVoters)
    {
        RaftQuorum quorum = this;
        for (int step = 0; step < healthyVoters; step++)
        {
            if (!quorum.CanRemove(1, 1))
            {
                return null;
            }

            quorum = new RaftQuorum(quorum.Voters - 1, quorum.HealthyVoters - 1);
        }

        return quorum;
    }
}
