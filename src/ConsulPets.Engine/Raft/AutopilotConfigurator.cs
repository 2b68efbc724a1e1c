using ConsulPets.Raft;

namespace ConsulPets.Engine.Raft;

/// <param name="observation">The pet set; null for an address.</param>
internal sealed class AutopilotConfigurator(ConsulClient agent, ObservedConsul consul, PetSetObservation? observation)
{
    public string Target => observation is null ? agent.Name : observation.Workload.FullName;

    /// <summary>Returns the configuration, with the servers' health if there is a leader.</summary>
    public async Task<ConsulAutopilot> ReadAsync(CancellationToken cancellationToken)
    {
        // Without a leader, Consul holds requests that are not stale for 7 s.
        Task<AutopilotConfiguration> configurationTask = agent.ReadAutopilotConfigurationAsync(
            stale: !consul.HasLeader,
            cancellationToken
        );
        Task<AutopilotHealthReport>? healthTask = consul.HasLeader
            ? agent.ReadAutopilotVerdictAsync(cancellationToken)
            : null;
        await Task.WhenAll(configurationTask, healthTask ?? Task.CompletedTask);
        AutopilotConfiguration configuration = await configurationTask;
        AutopilotHealthReport? health = healthTask is null ? null : await healthTask;
        return AutopilotProjection.ToAutopilot(configuration, health, observation);
    }

    /// <param name="force">Whether MinQuorum can be larger than the number of servers.</param>
    /// <returns>The current configuration, and the plan.</returns>
    public async Task<(AutopilotConfiguration Settings, ConsulPetPlan Plan)> PlanAsync(
        AutopilotChange change,
        bool force,
        CancellationToken cancellationToken
    )
    {
        if (consul is { IsDenied: false, HasLeader: false })
        {
            throw CreateNoLeaderError();
        }

        AutopilotConfiguration settings = await agent.ReadAutopilotConfigurationAsync(stale: false, cancellationToken);

        int peerCount = consul.Peers is null
            ? (await agent.ReadRaftAddressesAsync(cancellationToken)).Count
            : consul.Peers.Count(peer => !consul.NeedsNoVote(peer.Id));

        // Raft can lack an unavailable server that the set will start again.
        int serverCount = Math.Max(peerCount, observation?.ExpectedVoters ?? 0);
        return (settings, AutopilotPlanner.Plan(Target, change, settings, serverCount, force));
    }

    /// <summary>Writes a change, unless the configuration has changed since it was read.</summary>
    public async Task WriteAsync(
        AutopilotChange change,
        AutopilotConfiguration settings,
        CancellationToken cancellationToken
    )
    {
        if (await agent.SetAutopilotConfigurationAsync(change.ApplyTo(settings), cancellationToken))
        {
            return;
        }

        // The response to an earlier request can be lost, or another user made the same change. Then nothing is left to
        // do.
        AutopilotConfiguration currentSettings = await agent.ReadAutopilotConfigurationAsync(
            stale: false,
            cancellationToken
        );
        if (change.ApplyTo(currentSettings) != currentSettings)
        {
            throw new ConsulPetsException(
                ErrorId.AutopilotChanged,
                $"Autopilot's configuration of '{Target}' changed while the command ran, so nothing was written.",
                Advice.Run("If your change still applies, retry. To check the configuration", $"Get-ConsulAutopilot"),
                Target
            );
        }
    }

    private ConsulPetsException CreateNoLeaderError() =>
        new(
            ErrorId.NoConsulLeader,
            $"'{Target}' has no leader, and only a leader can change Autopilot's configuration.",
            observation is null
                ? Advice.Run("To find unavailable servers", $"Get-ConsulMember -Address {agent.Name}")
                : Advice.UnknownCause,
            Target
        );
}
