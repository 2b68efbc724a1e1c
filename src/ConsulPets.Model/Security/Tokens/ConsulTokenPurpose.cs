namespace ConsulPets;

/// <summary>A common job of a token, which stands for a fixed policy.</summary>
public enum ConsulTokenPurpose
{
    /// <summary>A person who reads the state of the servers, the catalog, and all keys.</summary>
    Reader = 1,

    /// <summary>Client agents, which register their nodes.</summary>
    Agents,

    /// <summary>The DNS queries that the servers answer.</summary>
    Dns,

    /// <summary>A program that scrapes the metrics of the agents.</summary>
    Metrics,
}
