namespace ConsulPets.Operations;

/// <summary>
/// The difference between what each server runs now and what it runs after a command. The prompt, the plan, and the
/// Event all come from it.
/// </summary>
/// <param name="Servers">What the servers run now, by name.</param>
/// <param name="Template">The present template. It has a waiting change if a server runs something else.</param>
/// <param name="Next">The template after the command.</param>
internal sealed record RolloutChange(
    IReadOnlyDictionary<string, ServerSetup> Servers,
    ServerSetup Template,
    ServerSetup Next
)
{
    private static readonly ServerSetup Nothing = new(new Dictionary<SetupKey, string>());

    public static RolloutChange None { get; } = new(new Dictionary<string, ServerSetup>(), Nothing, Nothing);

    /// <summary>What the user specified for an update. Empty for a command that completes a rollout.</summary>
    public IReadOnlyList<SetupKey> Named { get; init; } = [];

    /// <summary>Null if the image stays, or if no server works.</summary>
    public VersionChange? Version { get; init; }

    public IReadOnlyList<SetupDifference> Differences =>
        [
            .. from server in Servers
            from difference in SetupDifference.Between(server.Value, Next)
            group server.Key by difference into same
            orderby same.Key.Key != SetupKey.Image
            select same.Key with
            {
                Servers = [.. same.Order(PetNameOrder.Instance)],
            },
        ];

    /// <summary>
    /// The names of the values that change, with the new image. Everyone who can list Events reads this.
    /// </summary>
    public string Summary =>
        Phrases.List([
            .. Differences
                .Select(difference => difference.Key == SetupKey.Image ? $"image {Next.Image}" : $"{difference.Key}")
                .Distinct(),
        ]);

    /// <summary>Adds a ConfigMap whose previous content some servers still use.</summary>
    public RolloutChange With(string configMap, IEnumerable<ObservedPod> outdated)
    {
        var key = new SetupKey(SetupKey.ConfigMap, configMap);
        return this with
        {
            Servers = Servers.ToDictionary(
                static one => one.Key,
                one => one.Value.With(key, outdated.Any(pod => pod.Name == one.Key) ? "previous" : "present")
            ),
            Template = Template.With(key, "present"),
            Next = Next.With(key, "present"),
        };
    }

    /// <summary>Replaces the checksum of another tool's files with the settings in them.</summary>
    /// <param name="loaded">The settings of each server whose checksum differs.</param>
    public RolloutChange With(IReadOnlyDictionary<string, ServerSetup> loaded, ServerSetup present)
    {
        return this with
        {
            Servers = Servers.ToDictionary(
                static one => one.Key,
                one => Add(one.Value, loaded.GetValueOrDefault(one.Key, present))
            ),
            Template = Add(Template, present),
            Next = Add(Next, present),
        };

        static ServerSetup Add(ServerSetup setup, ServerSetup settings) =>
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
    public RolloutChange For(OperationView view)
    {
        bool GetsTemplate(int index) =>
            !view.IsStatefulSet || view.Observation.OnDelete || index >= view.Workload.Partition;
        if (view.Operation is { Kind: OperationKind.Resize, Replicas: { } size })
        {
            // The present servers keep what they run. A new one is compared with the server that is furthest behind.
            ServerSetup behind = Servers
                .Values.DefaultIfEmpty(Next)
                .MaxBy(setup => SetupDifference.Between(setup, Next).Count())!;
            int first = view.Workload.FirstOrdinal;
            return this with
            {
                Servers = Enumerable
                    .Range(0, size)
                    .ToDictionary(
                        index => FormattableString.Invariant($"{view.Workload.Name}-{first + index}"),
                        index => index >= view.Workload.Replicas && GetsTemplate(index) ? behind : Next
                    ),
            };
        }

        IEnumerable<ObservedPod> pods = view.Operation.Pets is { } named
            ? view.Pets.Where(pod =>
                named.Contains(pod.Name, StringComparer.OrdinalIgnoreCase) && GetsTemplate(view.Place(pod))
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
    /// Refuses a command that would carry a waiting change along, or take over from Protect-ConsulPetSet. A rescue is
    /// allowed to do both.
    /// </summary>
    public PlanRefusal? Refusal(OperationView view)
    {
        ObservedWorkload workload = view.Workload;
        OperationRequest operation = view.Operation;
        bool isRescue = IsRescue(view);
        if (
            operation.Kind == OperationKind.Update
            && view.Observation.State is { Purpose: RunPurpose.Protection } stage
            && !(isRescue && Named.Count > 0)
        )
        {
            return OperationContinuation.RefuseOther(workload, stage);
        }

        // Even a rescue gives no working server a new image that the user did not name.
        SetupDifference[] carried =
        [
            .. Carried(view)
                .Where(difference =>
                    !isRescue
                    || (
                        operation.Kind == OperationKind.Update
                        && difference.Key == SetupKey.Image
                        && view.Pets.Any(pod => pod.Ready && difference.Servers.Contains(pod.Name))
                    )
                ),
        ];
        if (carried.Length == 0)
        {
            return null;
        }

        if (view.Observation.State is { Kind: OperationKind.Undo } rollback)
        {
            return OperationContinuation.RefuseOther(workload, rollback);
        }

        PlanRefusal refusal = PlanRefusal.Suggest(
            workload,
            ErrorId.PetSetIsUpdating,
            $"An update of '{workload.Name}' is not complete, and this command would also roll it out: "
                + $"{Phrases.List([.. carried.Select(Line)])}.",
            ("complete the update first", new Suggestion.Update()),
            ("roll it back instead", new Suggestion.Undo())
        );
        string both =
            operation.Kind == OperationKind.Update
                ? "To make both changes at once, also specify the values of the incomplete update. "
                : string.Empty;
        return refusal with { Advice = both + refusal.Advice };
    }

    /// <summary>Returns the lines of a prompt or a plan that state the effect.</summary>
    public IEnumerable<string> Describe()
    {
        string[] versions = Version is { To: { } to }
            ?
            [
                .. Version
                    .Servers.Select(static one => one.Build)
                    .Where(build => build != to)
                    .Select(static build => $"{build}")
                    .Distinct(),
            ]
            : [];
        string[] lines =
        [
            .. versions.Take(1).Select(_ => $"Consul {string.Join(" and ", versions)} -> {Version!.To}"),
            .. Differences.Select(Line),
        ];
        return lines.Length == 0 ? [] : ["Changes:", .. lines.Select(static line => $"- {line}")];
    }

    /// <summary>
    /// Returns what a script must see too: lost protections, and a waiting change that a rescue carries along.
    /// </summary>
    public IEnumerable<string> Warnings(OperationView view) =>
        Servers
            .Values.SelectMany(before =>
                LostProtection.Between(before, Next, view.Workload.Credentials.GossipKey is not null)
            )
            .Select(static lost => $"After this change, {lost.Effect}.")
            .Concat(
                Carried(view).Select(difference => $"This command also rolls out a waiting change: {Line(difference)}.")
            )
            .Distinct();

    // An update that repeats the values of the waiting change continues it. The start guard comes with a change without
    // being named.
    private SetupDifference[] Carried(OperationView view)
    {
        OperationRequest operation = view.Operation;
        SetupDifference[] waiting =
        [
            .. Differences.Where(difference =>
                difference.After == Template[difference.Key] && difference.Key != SetupKey.Guard
            ),
        ];
        SetupDifference[] others = [.. waiting.Where(difference => !Named.Any(key => key.Covers(difference.Key)))];
        bool continues =
            Named.Count == 0
            || OperationContinuation.Continues(operation, view.Observation)
            || (others.Length < waiting.Length && !SetupDifference.Between(Template, Next).Any());
        return operation.Kind == OperationKind.Undo || (operation.Kind == OperationKind.Update && continues)
            ? []
            : others;
    }

    // The waiting change cannot be completed without this command. With two voters, neither can restart.
    private static bool IsRescue(OperationView view) =>
        view.Operation.Kind == OperationKind.Update
            ? view.Pets.Any(pod => OperationView.IsStuck(pod) || (view.Operation.UnhealthyFirst && !pod.Ready))
                || !view.Pets.Any(static pod => pod.Ready)
            : view.Observation.State is not null
                || (view.Operation.Pets is not null && view.Operation.Waivers.Limits)
                || view.Workload.Replicas == 2
                || view.Pets.Count(pod => pod.Ready && view.IsHealthyInRole(pod)) < view.Workload.Replicas;

    private string Line(SetupDifference difference) =>
        difference.Servers.Count == Servers.Count
            ? $"{difference}"
            : $"{difference} ({string.Join(", ", difference.Servers)})";
}
