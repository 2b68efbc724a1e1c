namespace ConsulPets.Operations;

/// <summary>
/// The difference between what each server runs now and what it runs after a command. The prompt, the plan, and the
/// Event all come from it.
/// </summary>
/// <param name="Servers">What the servers run now, by name.</param>
/// <param name="Template">The present template. It has a waiting change if a server runs something else.</param>
/// <param name="NextTemplate">The template after the command.</param>
internal sealed record RolloutChange(
    IReadOnlyDictionary<string, ServerSetup> Servers,
    ServerSetup Template,
    ServerSetup NextTemplate
)
{
    private static readonly ServerSetup EmptySetup = new(new Dictionary<SetupKey, string>());

    public static RolloutChange None { get; } = new(new Dictionary<string, ServerSetup>(), EmptySetup, EmptySetup);

    /// <summary>What the user specified for an update. Empty for a command that completes a rollout.</summary>
    public IReadOnlyList<SetupKey> SpecifiedKeys { get; init; } = [];

    /// <summary>Null if the image stays, or if no server works.</summary>
    public VersionChange? Version { get; init; }

    public IReadOnlyList<SetupDifference> Differences =>
        [
            .. from server in Servers
            from difference in SetupDifference.FindBetween(server.Value, NextTemplate)
            group server.Key by difference into affectedServers
            let displayRank = affectedServers.Key.Key == SetupKey.Image ? 0 : 1
            orderby displayRank
            select affectedServers.Key with
            {
                Servers = [.. affectedServers.Order(PodNameComparer.Instance)],
            },
        ];

    /// <summary>
    /// The names of the values that change, with the new image. Everyone who can list Events reads this.
    /// </summary>
    public string Summary =>
        Phrases.List([
            .. Differences
                .Select(difference =>
                    difference.Key == SetupKey.Image ? $"image {NextTemplate.Image}" : $"{difference.Key}"
                )
                .Distinct(),
        ]);

    /// <summary>Adds a ConfigMap whose previous content some servers still use.</summary>
    public RolloutChange With(string configMap, IEnumerable<ObservedPod> outdatedPods)
    {
        var key = new SetupKey(SetupKey.ConfigMap, configMap);
        return this with
        {
            Servers = Servers.ToDictionary(
                static server => server.Key,
                server =>
                    server.Value.With(key, outdatedPods.Any(pod => pod.Name == server.Key) ? "previous" : "present")
            ),
            Template = Template.With(key, "present"),
            NextTemplate = NextTemplate.With(key, "present"),
        };
    }

    /// <summary>Replaces the checksum of another tool's files with the settings in them.</summary>
    /// <param name="loadedSettings">The settings of each server whose checksum differs.</param>
    public RolloutChange With(IReadOnlyDictionary<string, ServerSetup> loadedSettings, ServerSetup currentSettings)
    {
        return this with
        {
            Servers = Servers.ToDictionary(
                static server => server.Key,
                server => ReplaceChecksum(server.Value, loadedSettings.GetValueOrDefault(server.Key, currentSettings))
            ),
            Template = ReplaceChecksum(Template, currentSettings),
            NextTemplate = ReplaceChecksum(NextTemplate, currentSettings),
        };

        static ServerSetup ReplaceChecksum(ServerSetup setup, ServerSetup settings) =>
            setup with
            {
                Values = setup
                    .Values.Where(static value => value.Key != SetupKey.Checksum)
                    .UnionBy(settings.Values, static value => value.Key)
                    .ToDictionary(),
            };
    }

    /// <summary>
    /// Returns the part that an operation causes. One that keeps the template gives it only to the Pods that Kubernetes
    /// creates.
    /// </summary>
    public RolloutChange LimitToOperation(OperationView view)
    {
        bool GetsTemplate(int index) =>
            !view.IsStatefulSet || view.Observation.OnDelete || index >= view.Workload.Partition;
        if (view.Operation is { Kind: OperationKind.Resize, Replicas: { } size })
        {
            // The present servers keep what they run. A new one is compared with the server that is furthest behind.
            ServerSetup oldestSetup = Servers
                .Values.DefaultIfEmpty(NextTemplate)
                .MaxBy(setup => SetupDifference.FindBetween(setup, NextTemplate).Count())!;
            int firstOrdinal = view.Workload.FirstOrdinal;
            return this with
            {
                Servers = Enumerable
                    .Range(0, size)
                    .ToDictionary(
                        index => FormattableString.Invariant($"{view.Workload.Name}-{firstOrdinal + index}"),
                        index => index >= view.Workload.Replicas && GetsTemplate(index) ? oldestSetup : NextTemplate
                    ),
            };
        }

        IEnumerable<ObservedPod> pods = view.Operation.NamedServers is { } namedServers
            ? view.Pods.Where(pod =>
                namedServers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase) && GetsTemplate(view.GetIndex(pod))
            )
            : view.Set.Pods;
        return this with
        {
            Servers = Servers
                .IntersectBy(pods.Select(static pod => pod.Name), static server => server.Key)
                .ToDictionary(),
        };
    }

    /// <summary>
    /// Refuses a command that would also roll out an incomplete update, or take over from Protect-ConsulPetSet. A
    /// command that repairs the set is allowed to do both.
    /// </summary>
    public PlanRefusal? CheckIncompleteUpdate(OperationView view)
    {
        ObservedWorkload workload = view.Workload;
        OperationRequest operation = view.Operation;
        bool isRepair = IsRepair(view);
        bool isUpdate = operation.Kind == OperationKind.Update;
        bool canTakeOver = isRepair && SpecifiedKeys.Count > 0;
        if (isUpdate && !canTakeOver && view.Observation.State is { Purpose: RunPurpose.Protection } stage)
        {
            return OperationContinuation.CreateInProgressRefusal(workload, stage);
        }

        SetupDifference[] unrequestedChanges = FindUnrequestedChanges(view);
        if (isRepair)
        {
            // Even a repair gives no working server a new image that the user did not name.
            unrequestedChanges =
            [
                .. unrequestedChanges.Where(difference => isUpdate && ChangesImageOfReadyServer(view, difference)),
            ];
        }

        if (unrequestedChanges.Length == 0 || JoinsWaitingChange(view))
        {
            return null;
        }

        if (view.Observation.State is { Kind: OperationKind.Undo } rollback)
        {
            return OperationContinuation.CreateInProgressRefusal(workload, rollback);
        }

        PlanRefusal refusal = PlanRefusal.Suggest(
            workload,
            ErrorId.PetSetIsUpdating,
            $"An update of '{workload.Name}' is not complete, and this command would also roll it out: "
                + $"{Phrases.List([.. unrequestedChanges.Select(FormatDifference)])}.",
            ("complete the update first", new Suggestion.Update()),
            ("roll it back instead", ReleaseAdvice.SuggestRollback(workload))
        );
        string combineAdvice =
            operation.Kind == OperationKind.Update
                ? "To make both changes at once, also specify the values of the incomplete update. "
                : string.Empty;
        return refusal with { Advice = combineAdvice + refusal.Advice };
    }

    /// <summary>Returns the lines of a prompt or a plan that state the effect.</summary>
    public IEnumerable<string> Describe()
    {
        List<string> lines = [];
        if (Version is { To: { } target })
        {
            IEnumerable<ConsulBuild> otherBuilds = Version
                .Servers.Select(static server => server.Build)
                .Where(build => build != target);
            string[] versions = [.. otherBuilds.Select(static build => $"{build}").Distinct()];
            if (versions.Length > 0)
            {
                lines.Add($"Consul {string.Join(" and ", versions)} -> {target}");
            }
        }

        lines.AddRange(Differences.Select(FormatDifference));
        return lines.Count == 0 ? [] : ["Changes:", .. lines.Select(static line => $"- {line}")];
    }

    /// <summary>
    /// Returns what a script must see too: lost protections, and an incomplete update that a repair also rolls out.
    /// </summary>
    public IEnumerable<string> GetWarnings(OperationView view)
    {
        bool hasGossipKey = view.Workload.Credentials.GossipKey is not null;
        IEnumerable<string> protectionWarnings = Servers
            .Values.SelectMany(setup => LostProtection.FindBetween(setup, NextTemplate, hasGossipKey))
            .Select(static loss => $"After this change, {loss.Effect}.");
        IEnumerable<string> changeWarnings = FindUnrequestedChanges(view)
            .Select(difference => $"This command also rolls out a waiting change: {FormatDifference(difference)}.");
        return protectionWarnings.Union(changeWarnings);
    }

    // An update that repeats the values of the waiting change continues it. The start guard comes with a change without
    // being named.
    private SetupDifference[] FindUnrequestedChanges(OperationView view)
    {
        OperationRequest operation = view.Operation;
        SetupDifference[] pendingChanges =
        [
            .. Differences.Where(difference =>
                difference.After == Template[difference.Key] && difference.Key != SetupKey.Guard
            ),
        ];
        SetupDifference[] unrequestedChanges =
        [
            .. pendingChanges.Where(difference => !SpecifiedKeys.Any(key => key.Covers(difference.Key))),
        ];
        bool continues =
            SpecifiedKeys.Count == 0
            || OperationContinuation.Continues(operation, view.Observation)
            || (
                unrequestedChanges.Length < pendingChanges.Length
                && !SetupDifference.FindBetween(Template, NextTemplate).Any()
            );
        return operation.Kind == OperationKind.Undo || (operation.Kind == OperationKind.Update && continues)
            ? []
            : unrequestedChanges;
    }

    // A new guard or probe needs new Pods anyway, so it joins a change that another tool has written.
    private bool JoinsWaitingChange(OperationView view)
    {
        OperationRequest operation = view.Operation;
        bool namesOnlyThose = SpecifiedKeys.All(static key => key == SetupKey.Guard || key == SetupKey.Probe);
        bool removesGuard = view.Workload.HasStartGuard && !view.NewPodsHaveStartGuard;
        bool addsSomething = operation.TemplateHash != operation.ReplacedTemplate && !removesGuard;
        return SpecifiedKeys.Count > 0 && namesOnlyThose && addsSomething && view.Observation.State is null;
    }

    // The waiting change cannot be completed without this command. With two voters, neither can restart.
    private static bool IsRepair(OperationView view)
    {
        OperationRequest operation = view.Operation;
        if (operation.Kind == OperationKind.Update)
        {
            int readyCount = view.Pods.Count(static pod => pod.Ready);
            bool replacesUnreadyPods = operation.UnhealthyFirst && readyCount < view.Pods.Count;
            return readyCount == 0 || replacesUnreadyPods || view.Pods.Any(OperationView.IsStuck);
        }

        bool forcesNamedServers = operation.NamedServers is not null && operation.Waivers.Limits;
        if (view.Observation.State is not null || forcesNamedServers || view.Workload.Replicas == 2)
        {
            return true;
        }

        int healthyCount = view.Pods.Count(pod => pod.Ready && view.IsHealthyInRole(pod));
        return healthyCount < view.Workload.Replicas;
    }

    private static bool ChangesImageOfReadyServer(OperationView view, SetupDifference difference) =>
        difference.Key == SetupKey.Image && view.Pods.Any(pod => pod.Ready && difference.Servers.Contains(pod.Name));

    private string FormatDifference(SetupDifference difference) =>
        difference.Servers.Count == Servers.Count
            ? $"{difference}"
            : $"{difference} ({string.Join(", ", difference.Servers)})";
}
