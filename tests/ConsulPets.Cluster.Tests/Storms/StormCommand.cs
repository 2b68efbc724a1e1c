namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>A command of a storm, and what it may change.</summary>
/// <param name="Claims">The values of <see cref="SetFacts"/> after the command. All others must stay.</param>
internal sealed record StormCommand(string Script, params (string Fact, string Value)[] Claims)
{
    private const string HarmfulMarker = "harmful";
    private const string RejectedSetting =
        $"checks = @(@{{ name = '{HarmfulMarker}'; args = @('true'); interval = '10s' }})";
    private const string ThrottlingSetting =
        $"node_meta = @{{ {HarmfulMarker} = 'yes' }}; limits = @{{ rpc_rate = 5; rpc_max_burst = 0 }}";
    private const string TooManyCores = "900";

    /// <summary>The command that must run before this one. It runs without faults.</summary>
    public string? SetupScript { get; init; }

    /// <summary>The command that creates the set again after a removal. It runs without faults.</summary>
    public string? RecreateScript { get; init; }

    public bool TakesLease { get; init; } = true;

    public bool MustFail { get; init; }

    public bool StopsSet { get; init; }

    /// <summary>Whether client agents without a gossip key lose their access, as the command announces.</summary>
    public bool RequiresGossipKey { get; init; }

    /// <summary>
    /// Returns whether the JSON of a Pod, or of its patch, has a change that a server rejects or that harms it.
    /// </summary>
    public static bool IsHarmful(string pod) =>
        pod.Contains(HarmfulMarker, StringComparison.Ordinal)
        || pod.Contains($"\"cpu\":\"{TooManyCores}\"", StringComparison.Ordinal);

    /// <summary>Returns the other name of the test cluster's Consul image.</summary>
    public static string GetOtherImageName(string image) =>
        image.EndsWith("-b", StringComparison.Ordinal) ? image[..^2] : $"{image}-b";

    /// <summary>Returns the command that creates a set with these facts.</summary>
    public static string GetCreationScript(IReadOnlyDictionary<string, string> facts, string label)
    {
        string protection = "-Insecure";
        if (facts[SetFacts.CA].Length > 0)
        {
            protection = "-Secure";
        }
        else if (facts[SetFacts.GossipKey].Length > 0)
        {
            protection = "-Gossip";
        }
        string config = ShortTimers.Replace(
            "-ServerConfig @{",
            $"-ServerConfig @{{ limits = @{{ kv_max_value_size = {facts[SetFacts.Setting]} }};",
            StringComparison.Ordinal
        );
        return $"New-ConsulPetSet consul -Image {facts[SetFacts.Image]} -Replicas {facts[SetFacts.Size]} -StorageSize "
            + $"1Gi -Label @{{ storm = '{label}' }} {protection} {config} -Wait";
    }

    /// <summary>
    /// Returns the commands to draw from. Those that stop servers occur several times. Their number and order do not
    /// depend on the facts.
    /// </summary>
    /// <param name="canThrottle">False for a Consul that no setting makes refuse all reads.</param>
    public static StormCommand[] CreateAll(
        IReadOnlyDictionary<string, string> facts,
        Random random,
        string label,
        bool canThrottle
    )
    {
        string image = GetOtherImageName(facts[SetFacts.Image]);
        string size = facts[SetFacts.Size] == "3" ? "5" : "3";
        int randomNumber = random.Next(10_000, 20_000);
        string number = $"{randomNumber}";
        int ordinal = random.Next(3);
        (string server, string nextServer) = ($"consul-{ordinal}", $"consul-{(ordinal + 1) % 3}");
        StormCommand[] stoppingCommands =
        [
            new($"Update-ConsulPetSet consul -Image {image} -SnapshotPath $folder", (SetFacts.Image, image)),
            CreateUpdate(randomNumber, method: randomNumber % 5),
            new(
                "Undo-ConsulPetSet consul -SkipSnapshot",
                [.. SetFacts.TemplateFacts.Select(static fact => (fact, SetFacts.AnyValue))]
            ),
            new(
                $"Restart-ConsulPetSet consul {(random.Next(2) == 0 ? "-InPlace" : null)}",
                ClaimRestarts("consul-0", "consul-1", "consul-2")
            ),
            new($"Restart-ConsulPet {server} -Wait", ClaimRestarts(server)),
            new($"Restart-ConsulPet {server}, {nextServer}", ClaimRestarts(server, nextServer)),
            new($"Reset-ConsulPet {server}", (SetFacts.VolumeOf(server), SetFacts.ChangedValue)),
            new(
                $"Resize-ConsulPetSet consul {size} -VolumePolicy {(random.Next(2) == 0 ? "Delete" : "Retain")}",
                (SetFacts.Size, size)
            ),
        ];
        StormCommand[] otherCommands =
        [
            new(
                $"Update-ConsulPetSet consul -Image {image} -SkipSnapshot -ReplacePods -Canary",
                (SetFacts.Image, image)
            ),
            new("Suspend-ConsulPetSet consul", ClaimRestarts("consul-0", "consul-1", "consul-2")) { StopsSet = true },
            new("Resume-ConsulPetSet consul"),
            new(
                "Remove-ConsulPetSet consul",
                [
                    .. SetFacts
                        .TemplateFacts[2..]
                        .Append(SetFacts.Certificate)
                        .Select(static fact => (fact, SetFacts.AnyValue)),
                ]
            )
            {
                RecreateScript = $"{GetCreationScript(facts, label)} -AdoptVolumes",
                TakesLease = false,
                StopsSet = true,
            },
            new(
                "Protect-ConsulPetSet consul -Gossip -Enforce",
                (SetFacts.GossipKey, facts[SetFacts.GossipKey] is { Length: > 0 } key ? key : SetFacts.ChangedValue)
            )
            {
                RequiresGossipKey = true,
            },
            new("Update-ConsulGossipKey consul", (SetFacts.GossipKey, SetFacts.ChangedValue)),
            new("Update-ConsulServerCertificate consul", (SetFacts.Certificate, SetFacts.ChangedValue)),
            new(
                "Update-ConsulCA consul",
                (SetFacts.CA, SetFacts.ChangedValue),
                (SetFacts.Certificate, SetFacts.ChangedValue)
            )
            {
                SetupScript = "Update-ConsulCA consul -TrustOnly",
            },
            new($"Move-ConsulLeader consul -To {server}"),
            new($"Set-ConsulAutopilot consul -MaxTrailingLogs {number[..3]}", (SetFacts.MaxTrailingLogs, number[..3])),
            new($"Invoke-ConsulApi kv/storm consul -Method Put -Body {number}", (SetFacts.Key, number)),
            new(
                "Save-ConsulSnapshot consul $folder | Restore-ConsulSnapshot -Key storm -PreviousPath $folder",
                (SetFacts.Key, SetFacts.AnyValue)
            ),
            new("Enable-ConsulBackup consul -StorageSize 1Gi -RunNow"),
            new("Disable-ConsulBackup consul -PurgeVolumes") { TakesLease = false },
            new("Find-StalePet consul | Remove-StalePet"),
            new("Repair-ConsulQuorum consul"),
            new("Import-ConsulPetSet consul"),
            new($"Get-ConsulRaftPeer consul | Where-Object Name -eq {server} | Remove-ConsulRaftPeer"),
        ];
        StormCommand[] invalidCommands =
        [
            new($"Update-ConsulPetSet consul -Image {TestCluster.MissingImage} -SkipSnapshot"),
            new("Update-ConsulPetSet consul -ServerConfig @{ raft_trailing_logs = 'many' }"),
            new($"Update-ConsulPetSet consul -ServerConfig @{{ {RejectedSetting} }}"),
            new(
                $"Update-ConsulPetSet consul -ServerConfig @{{ {(canThrottle ? ThrottlingSetting : RejectedSetting)} }}"
            ),
            new(
                $"Update-ConsulPetSet consul -Resources @{{ requests = @{{ cpu = {TooManyCores}; memory = '128Mi' }} }}"
            ),
            new("Undo-ConsulPetSet consul -ToRevision 999"),
            new("Reset-ConsulPet consul-9"),
            new("New-ConsulPetSet consul -Image $image -Replicas 1 -PurgeVolumes"),
        ];
        IEnumerable<StormCommand> updates = Enumerable
            .Range(2, 5)
            .Select(method => CreateUpdate(randomNumber, method % 5));
        return
        [
            .. stoppingCommands,
            .. stoppingCommands,
            .. updates,
            .. stoppingCommands[5..],
            .. otherCommands,
            .. invalidCommands.Select(static command => command with { MustFail = true }),
        ];
    }

    // Each update method: nothing, a reload, a resize, a restart in place, and new Pods. Half of them pause after a
    // canary first.
    private static StormCommand CreateUpdate(int number, int method)
    {
        string memory = $"{130 + (number % 97)}Mi";
        (string change, string fact, string value) = method switch
        {
            0 => (
                $"-ServerConfig @{{ autopilot = @{{ upgrade_version_tag = 'tag{number}' }} }}",
                SetFacts.UnreadSetting,
                $"tag{number}"
            ),
            1 => ($"-ServerConfig @{{ node_meta = @{{ storm = '{number}' }} }}", SetFacts.ReloadedSetting, $"{number}"),
            2 => ($"-Resources @{{ requests = @{{ cpu = '100m'; memory = '{memory}' }} }}", SetFacts.Memory, memory),
            3 => ($"-ServerConfig @{{ limits = @{{ kv_max_value_size = {number} }} }}", SetFacts.Setting, $"{number}"),
            _ => ($"-Annotation @{{ storm = '{number}' }}", SetFacts.Annotation, $"{number}"),
        };
        string update = $"Update-ConsulPetSet consul {change}";
        return new(int.IsEvenInteger(number / 5) ? update : $"{update} -Canary; {update}", (fact, value));
    }

    private static (string, string)[] ClaimRestarts(params string[] servers) =>
        [.. servers.Select(static server => (SetFacts.ContainerOf(server), SetFacts.ChangedValue))];
}
