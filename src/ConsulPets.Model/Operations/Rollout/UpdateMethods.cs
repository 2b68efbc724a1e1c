namespace ConsulPets.Operations;

/// <summary>
/// Decides what each difference between a server and its next template requires. An unknown setting needs a restart.
/// </summary>
internal static class UpdateMethods
{
    // The settings that Consul reloads, with the first version for which that is known (hashicorp/consul,
    // agent/agent.go, reloadConfigInternal). Consul also reloads the TLS settings, but open connections would hide a
    // mistake in them. A reload of raft_multiplier fails halfway.
    private static readonly (string Paths, Version? Since)[] ReloadableSettings =
    [
        ("log_level node_meta services checks watches discard_check_output limits.rpc_rate limits.rpc_max_burst", null),
        ("raft_snapshot_threshold raft_snapshot_interval raft_trailing_logs", new(1, 10)),
        ("limits.http_max_conns_per_client limits.rpc_max_conns_per_client", new(1, 15)),
        ("limits.rpc_client_timeout limits.request_limits xds.update_max_per_second", new(1, 15)),
        ("dns_config recursors cache.entry_fetch_rate cache.entry_fetch_max_burst telemetry.prefix_filter", new(1, 15)),
        ("enable_debug", new(1, 16, 1)),
    ];

    // Consul changes the rate limits that are in use once a second (hashicorp/consul, agent/consul/multilimiter).
    private const string DelayedSettings = "limits.request_limits";
    public static readonly TimeSpan ReloadDelay = TimeSpan.FromSeconds(2);

    // After a reload, a server would report their new values although it keeps the old ones. The safety of a stop
    // depends on these values.
    private const string ShutdownSettings = "leave_on_terminate skip_leave_on_interrupt";

    // Settings that not even a restart applies to a cluster that has data, and what does.
    private static readonly (
        string Paths,
        UpdateMethod Method,
        string Explanation,
        Func<string, ShellCommand> Command
    )[] BootstrapOnlySettings =
    [
        ("autopilot", UpdateMethod.Nothing, "Consul uses its own copy in Raft. To change that copy", static set =>
            ShellCommand.Create($"Set-ConsulAutopilot {set}")
        ),
        (
            "connect.ca_provider connect.ca_config",
            UpdateMethod.Nothing,
            "once the service mesh is on, Consul uses its own copy in Raft. To change that copy",
            static set =>
                ShellCommand.Create(
                    $"Invoke-ConsulApi connect/ca/configuration {set} -Method Put -Body (Get-Content ca.json -Raw)"
                )
        ),
        (
            "config_entries.bootstrap",
            UpdateMethod.Restart,
            "Consul only creates the entries that do not exist. To change an existing entry",
            static set =>
                ShellCommand.Create($"Invoke-ConsulApi config {set} -Method Put -Body (Get-Content entry.json -Raw)")
        ),
        (
            "raft_logstore.backend",
            UpdateMethod.Restart,
            "servers do not convert their existing Raft log. To convert a server, use Reset-ConsulPet, "
                + "which deletes its data and copies the log from the other servers. To list the servers",
            static set => ShellCommand.Create($"Get-ConsulPet -PetSet {set}")
        ),
    ];

    /// <param name="version">The version that the server runs. Null if it is unknown.</param>
    public static UpdateRequirement GetRequirement(SetupDifference difference, Version? version) =>
        difference.Key switch
        {
            var key when key == SetupKey.Image => new(UpdateMethod.Restart, "the image changes", IsImage: true),
            { Group: SetupKey.InitImage } => new(UpdateMethod.Nothing, "init containers run only in a new Pod"),
            { Group: SetupKey.Configuration } key => GetSettingRequirement(key, version),
            { Group: SetupKey.ConfigMap } key => new(UpdateMethod.Restart, $"the {key} changes"),
            {
                Group: SetupKey.Resources,
                Name: "requests.cpu" or "requests.memory" or "limits.cpu" or "limits.memory"
            } key => difference.After is null
                ? new(UpdateMethod.NewPod, $"Kubernetes cannot remove {key.Name} from a running Pod")
                {
                    RemovesResource = true,
                }
                : new(UpdateMethod.Resources, "Kubernetes can resize a running Pod"),
            { Group: SetupKey.OtherField } key when key.Name.EndsWith(".configMap.name", StringComparison.Ordinal) =>
                new(UpdateMethod.NewPod, "its Pod cannot switch to another ConfigMap"),
            var key when IsInternalAnnotation(key) => new(UpdateMethod.Nothing, "only an annotation changes"),
            var key => new(UpdateMethod.NewPod, $"the {key} changes"),
        };

    /// <summary>
    /// Returns what a server needs if it avoids the update methods that a dry run, or a step of this run, has shown to
    /// be unavailable.
    /// </summary>
    public static ServerUpdate ApplyFallbacks(OperationView view, ObservedPod pod, ServerUpdate update)
    {
        bool reloadsOrRestarts = update.Requires(UpdateMethod.Reload) || update.Requires(UpdateMethod.Restart);
        foreach (StepOutcome outcome in view.Observation.Outcomes)
        {
            if (FailedSteps.FindFallback(view, outcome) is not { } fallback)
            {
                continue;
            }

            bool appliesToPod = fallback.Server is null ? reloadsOrRestarts : outcome.Step.Uid == pod.Uid;
            if (appliesToPod)
            {
                update = update.WithRequirement(fallback.Method, fallback.Reason);
            }
        }

        bool limitsMemory = LowersMemoryLimit(view, pod, update);
        if (limitsMemory != update.LimitsMemory)
        {
            update = update with { LimitsMemory = limitsMemory };
        }
        if (limitsMemory && view.Operation.NeedsLowerSoftLimit && !view.IsOnlyServer)
        {
            update = update.WithRequirement(
                UpdateMethod.Restart,
                "Go gets its lower soft memory limit only at a start"
            );
        }

        string? restartObstacle = update.Method == UpdateMethod.Restart ? update.RestartObstacle : null;
        string? obstacle = update.PodObstacle ?? restartObstacle;
        return obstacle is null ? update : update.WithRequirement(UpdateMethod.NewPod, obstacle);
    }

    /// <summary>Returns whether a value is an annotation that no other program reads.</summary>
    public static bool IsInternalAnnotation(SetupKey key) =>
        key == SetupKey.Checksum
        || (
            key.Group == SetupKey.Checksum.Group
            && key.Name.StartsWith("consulpets.io/", StringComparison.Ordinal)
            && key.Name != ServerStart.Annotation
        );

    /// <summary>Returns a note for each kind of setting that changes, but does not take effect.</summary>
    public static IEnumerable<string> DescribeIneffectiveSettings(
        ObservedWorkload workload,
        IReadOnlyList<SetupDifference> differences
    ) =>
        from row in BootstrapOnlySettings
        let key = differences
            .Select(static difference => difference.Key)
            .FirstOrDefault(key => Contains(row.Paths, key))
        where key is not null
        select Advice
            .Run(
                $"The setting '{key.Name}' does not change what the cluster already has: {row.Explanation}",
                row.Command(workload.Name)
            )
            .Format(workload.Scope);

    private static bool LowersMemoryLimit(OperationView view, ObservedPod pod, ServerUpdate update)
    {
        // An automatic rollback returns to a limit with which the server has just run.
        if (view.Operation.Purpose == RunPurpose.TakeBack)
        {
            return false;
        }

        // If a step is repeated, the Pod already has the lower limit, so only its annotation shows the change.
        bool wasLowered =
            pod.LastInPlaceChange is { IsComplete: false, LimitsMemory: true } change
            && change.Run == view.Observation.State?.Run;
        return update.LimitsMemory || (wasLowered && OperationContinuation.Continues(view.Operation, view.Observation));
    }

    private static UpdateRequirement GetSettingRequirement(SetupKey key, Version? version)
    {
        if (Contains(ShutdownSettings, key))
        {
            return new(UpdateMethod.NewPod, $"'{key.Name}' decides how the server stops");
        }

        if (BootstrapOnlySettings.Any(row => row.Method == UpdateMethod.Nothing && Contains(row.Paths, key)))
        {
            return new(UpdateMethod.Nothing, $"only a new cluster reads '{key.Name}'");
        }

        bool canReload = ReloadableSettings.Any(row => Contains(row.Paths, key) && IsAtLeast(row.Since));
        if (!canReload)
        {
            return new UpdateRequirement(UpdateMethod.Restart, $"'{key.Name}' needs a restart");
        }

        TimeSpan delay = Contains(DelayedSettings, key) ? ReloadDelay : TimeSpan.Zero;
        return new UpdateRequirement(UpdateMethod.Reload, $"Consul can reload '{key.Name}'") { Delay = delay };

        bool IsAtLeast(Version? minimum) => minimum is null || (version is not null && version >= minimum);
    }

    // The name of an item in a list follows in brackets.
    private static bool Contains(string paths, SetupKey key)
    {
        SetupKey keyWithoutItem = key with { Name = key.Name.Split('[')[0] };
        return paths.Split(' ').Any(path => new SetupKey(SetupKey.Configuration, path).Covers(keyWithoutItem));
    }
}
