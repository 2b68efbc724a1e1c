namespace ConsulPets.Diagnostics;

/// <summary>Why a Pod with a client agent exists.</summary>
internal enum AgentPodPurpose
{
    /// <summary>To run the agent. The faults of the Pod are faults of Consul.</summary>
    Agent,

    /// <summary>The Pod can be either kind. Only the faults of the agent's container are faults of Consul.</summary>
    Unclear,

    /// <summary>To run an application, and the agent serves only that application.</summary>
    Application,
}

/// <summary>What the specification of a Pod with an agent and another container says about its purpose.</summary>
/// <param name="IsMain">Whether the agent is the default container, or else the first one except for helpers.</param>
/// <param name="OffersApi">Whether the agent has a port for clients that other Pods can reach.</param>
/// <param name="OffersHostPort">Whether it offers such a port on its node.</param>
/// <param name="HasApplication">Whether another container serves requests, or calls the agent.</param>
internal sealed record AgentPodSpec(bool IsMain, bool OffersApi, bool OffersHostPort, bool HasApplication)
{
    /// <summary>Whether a port of a Service leads clients to the agent.</summary>
    public bool HasService { get; init; }

    /// <summary>Whether a Service without ports, or the network of its node, gives the agent an address.</summary>
    public bool HasAddress { get; init; }

    public AgentPodPurpose GetPurpose(WorkloadId owner)
    {
        if (OffersHostPort || HasService)
        {
            return AgentPodPurpose.Agent;
        }

        if (owner.Kind == "DaemonSet")
        {
            return HasApplication ? AgentPodPurpose.Unclear : AgentPodPurpose.Agent;
        }

        // An application's agent is often a copy of a shared agent, with the same ports. And a worker without a port
        // looks like a log shipper. Only the name of the workload tells these apart.
        bool isNamedAfterAgent =
            IsMain
            && (
                owner.Name.Contains("consul-agent", StringComparison.Ordinal)
                || owner.Name.Contains("consul-client", StringComparison.Ordinal)
            );
        if (HasApplication)
        {
            return isNamedAfterAgent || HasAddress ? AgentPodPurpose.Unclear : AgentPodPurpose.Application;
        }

        if (isNamedAfterAgent)
        {
            return AgentPodPurpose.Agent;
        }

        return IsMain || OffersApi || HasAddress ? AgentPodPurpose.Unclear : AgentPodPurpose.Application;
    }
}
