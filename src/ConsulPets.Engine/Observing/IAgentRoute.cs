namespace ConsulPets.Engine.Observing;

/// <summary>Connects a command to Consul agents.</summary>
internal interface IAgentRoute
{
    AgentConnection Connect(ObservedWorkload workload, ObservedPod pod);

    /// <summary>Makes later connections use the new management token, which is in the set's Secret by now.</summary>
    void ReplaceToken(string newToken);

    /// <summary>
    /// Returns what is wrong with the set's own token. Null if the command does not use it, or if it is valid.
    /// </summary>
    string? FindTokenProblem(ObservedWorkload workload);

    /// <summary>Returns why the set does not receive the token in the environment, or null.</summary>
    WithheldToken? FindWithheldToken(ObservedWorkload workload);
}
