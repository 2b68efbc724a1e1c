namespace ConsulPets.Consul;

/// <param name="Name">The node name. In the WAN pool, the datacenter follows after a dot.</param>
internal sealed record ObservedMember(
    string Name,
    string Address,
    int Port,
    ConsulMemberStatus Status,
    IReadOnlyDictionary<string, string> Tags,
    int Protocol
)
{
    public string? NodeId => Tags.GetValueOrDefault("id") is { Length: > 0 } id ? id : null;

    public bool IsServer => Tags.GetValueOrDefault("role") == "consul";

    public bool IsLiveServer => IsServer && Status == ConsulMemberStatus.Alive;

    public bool IsEnterprise => Build.Contains("+ent", StringComparison.Ordinal);

    /// <summary>The Community edition can have these tags too, but promotes the server anyway.</summary>
    public bool IsReadReplica => (Tags.ContainsKey("read_replica") || Tags.ContainsKey("nonvoter")) && IsEnterprise;

    /// <summary>The address as Raft writes it: <c>10.244.1.7:8300</c>, or <c>[fd00::7]:8300</c>.</summary>
    public string? RaftAddress =>
        Tags.GetValueOrDefault("port") is { Length: > 0 } port ? NetworkAddress.Join(Address, port) : null;

    /// <summary>The address as gossip writes it: <c>10.244.1.7:8301</c>, or <c>[fd00::7]:8301</c>.</summary>
    public string GossipAddress => NetworkAddress.Join(Address, Port);

    /// <summary>The Consul version without the commit: <c>1.8.7</c>.</summary>
    public string Build => Tags.GetValueOrDefault("build", string.Empty).Split(':')[0];

    /// <summary>The <c>bootstrap_expect</c> that a server runs with. Null if it has none.</summary>
    public int? BootstrapExpect
    {
        get
        {
            if (Tags.GetValueOrDefault("bootstrap") == "1")
            {
                return 1;
            }

            bool isNumber = int.TryParse(Tags.GetValueOrDefault("expect"), out int serverCount);
            return isNumber && serverCount > 0 ? serverCount : null;
        }
    }

    public string Datacenter => Tags.GetValueOrDefault("dc", string.Empty);
}
