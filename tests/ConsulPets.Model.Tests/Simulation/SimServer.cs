namespace ConsulPets.Model.Tests.Simulation;

/// <summary>A Consul server and its disk. Times are in seconds from the start.</summary>
internal sealed class SimServer(string name, string id)
{
    public string Name { get; } = name;

    public string Id { get; } = id;

    public Dictionary<string, string> Tags { get; } =
        new()
        {
            ["role"] = "consul",
            ["dc"] = "dc1",
            ["id"] = id,
            ["build"] = "1.21.4",
        };

    public bool IsAlive { get; set; }

    /// <summary>Whether Consul exits on the files of its volume.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Whether it has dropped writes at its last start.</summary>
    public bool LacksData { get; set; }

    public bool IsHung => HungUntil > 0;

    public int HungUntil { get; set; }

    /// <summary>When the process last started to respond.</summary>
    public int UpSince { get; set; }

    /// <summary>The gossip status. Null if gossip does not know the server.</summary>
    public ConsulMemberStatus? GossipStatus { get; set; }

    /// <summary>When gossip notices that the server has started or stopped.</summary>
    public int GossipNoticesAt { get; set; }

    /// <summary>The address in gossip.</summary>
    public string Address { get; set; } = string.Empty;

    /// <summary>The Pod's address.</summary>
    public string PodAddress { get; set; } = string.Empty;

    public int SuspectedUntil { get; set; }

    public bool IsInRaft { get; set; }

    public bool IsVoter { get; set; }

    /// <summary>Whether it has a new address, so that the leader adds it again.</summary>
    public bool IsNewAddress { get; set; }

    public int JoinedAt { get; set; }

    public bool AutopilotHealthy { get; set; }

    public int AutopilotSince { get; set; }

    /// <summary>The last moment at which it was a healthy voter whose pod was not stopping.</summary>
    public int LastHealthyAt { get; set; } = -1000;

    /// <summary>When it last became a healthy voter.</summary>
    public int HealthySince { get; set; } = -1000;

    public bool IsResponding => IsAlive && !IsHung;
}

internal sealed class SimPod(string name, int index, string uid, string revision, SimServer server)
{
    public string Name { get; } = name;

    public int Index { get; } = index;

    public string Uid { get; } = uid;

    public string Revision { get; set; } = revision;

    public InPlaceRestart? Restarted { get; set; }

    public InPlaceChange? Changed { get; set; }

    /// <summary>The template whose files it has.</summary>
    public string FilesTemplate { get; set; } = revision;

    /// <summary>The template whose files its process has read.</summary>
    public string LoadedTemplate { get; set; } = revision;

    /// <summary>Whether it has left the Service.</summary>
    public bool IsOutsideService { get; set; }

    public bool HasCpuLoan { get; set; }

    /// <summary>When its process has last read its files.</summary>
    public int LoadedAt { get; set; }

    /// <summary>How often its process has started.</summary>
    public int Starts { get; set; }

    /// <summary>When the kubelet notices that a signal has stopped the process.</summary>
    public int AppearsReadyUntil { get; set; }

    /// <summary>
    /// Whether its process has stopped for a restart in place, so that the leader knows its address when it starts.
    /// </summary>
    public bool WasSignaled { get; set; }

    public SimServer Server { get; } = server;

    /// <summary>Whether it can never run, because its image is missing.</summary>
    public bool IsStuck { get; set; }

    public string Address { get; init; } = string.Empty;

    public bool IsReady { get; set; }

    public bool IsRunning { get; set; }

    public bool IsDeleting { get; set; }

    public int DeletedAt { get; set; }

    /// <summary>When its process next starts.</summary>
    public int StartsAt { get; set; }

    public int GoneAt { get; set; }

    public int CreatedAt { get; init; }

    /// <summary>When its process first ran.</summary>
    public int FirstRanAt { get; set; } = 1_000_000;
}
