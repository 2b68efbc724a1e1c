using System.Management.Automation;
using ConsulPets.Agents;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Formatting;
using ConsulPets.Operations;
using ConsulPets.Raft;

namespace ConsulPets.Hosting;

/// <summary>A command that stops the servers that the user named, one at a time, if the others keep quorum.</summary>
public abstract class PetOperationCmdlet : ClusterCmdlet
{
    private readonly List<ConsulPet> pipedServers = [];

    private protected const string ByName = "Name";
    private protected const string ByObject = "InputObject";

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = ByName)]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string[] Name { get; set; } = [];

    [Parameter(ParameterSetName = ByName)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = ByObject, ValueFromPipeline = true)]
    [ValidateNotNullOrEmpty]
    public ConsulPet[] InputObject { get; set; } = [];

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    /// <summary>The operation in two forms, for example "Restarting" and "Restart".</summary>
    private protected abstract (string Active, string Verb) Terms { get; }

    protected override object? ErrorTarget => ParameterSetName == ByObject ? InputObject : Name;

    protected override async Task ProcessAsync()
    {
        if (ParameterSetName == ByObject)
        {
            pipedServers.AddRange(InputObject);
            return;
        }

        ClusterConnection cluster = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(cluster, PetSet);
        var servers = new List<(string Set, string Name)>();
        foreach (string name in Name)
        {
            await ReportErrorsAsync(async () =>
            {
                string setName = PetSet?.Name ?? await GetOwnerNameAsync(cluster, namespaceName, name);
                servers.Add((setName, name));
            });
        }

        ILookup<string, string> serversBySet = servers.ToLookup(
            static server => server.Set,
            static server => server.Name,
            StringComparer.Ordinal
        );
        foreach (IGrouping<string, string> set in serversBySet)
        {
            string[] names = [.. set.Distinct(StringComparer.OrdinalIgnoreCase)];
            await ReportErrorsAsync(() => RunAsync(cluster, namespaceName, set.Key, names));
        }
    }

    /// <summary>
    /// Runs the operation on the servers from the pipeline. Each server stops after the previous one is healthy.
    /// </summary>
    protected override async Task EndAsync()
    {
        ILookup<string, ConsulPet> serversBySet = pipedServers.ToLookup(static server =>
            $"{server.KubeConfig} {server.Context} {server.Namespace}/{server.PetSet}"
        );
        foreach (IGrouping<string, ConsulPet> set in serversBySet)
        {
            await ReportErrorsAsync(async () =>
            {
                Resolver.UseLocationOf(set.First());
                ClusterConnection cluster = await OpenAsync();
                string[] names = [.. set.Select(static server => server.Name)];
                await RunAsync(cluster, Resolver.ResolveNamespace(cluster, null), set.First().PetSet, names);
            });
        }
    }

    /// <summary>Returns the operation for these servers.</summary>
    private protected abstract OperationRequest CreateRequest(IReadOnlyList<string> servers);

    /// <summary>Returns the message for the end.</summary>
    /// <param name="servers">The servers with their pet set.</param>
    /// <param name="hasWaited">Whether the command has waited for the servers.</param>
    private protected abstract string DescribeResult(string servers, bool hasWaited);

    private async Task<string> GetOwnerNameAsync(ClusterConnection cluster, string namespaceName, string name)
    {
        IReadOnlyList<ObservedWorkload> sets = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            null,
            StopToken
        );
        foreach (ObservedWorkload set in sets)
        {
            // The Pod of a StatefulSet can be missing for a moment.
            bool isExpected =
                set.Kind == PetSetKind.StatefulSet
                && PodNaming.ParseOrdinal(name, set.Name) is { } ordinal
                && set.IncludesOrdinal(ordinal);
            if (isExpected)
            {
                return set.Name;
            }

            IEnumerable<string> serverNames = await cluster.Observer.ReadPodNamesAsync(
                namespaceName,
                set.Name,
                StopToken
            );
            if (serverNames.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                return set.Name;
            }
        }

        IEnumerable<string> setNames = sets.Select(static set => set.Name);
        IEnumerable<string> allServers = await cluster.Observer.ReadPodNamesAsync(namespaceName, null, StopToken);
        throw ServerNotFoundError.Create(name, namespaceName, setNames, allServers);
    }

    private async Task RunAsync(ClusterConnection cluster, string namespaceName, string set, string[] names)
    {
        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(namespaceName, set, StopToken);
        var preparer = new RolloutPreparer(WithProgress(cluster, DescribeActivity(names)), Force);
        OperationRequest request = CreateRequest(names);
        PreparedRollout rollout =
            request.Kind == OperationKind.Restart
                ? await preparer.PrepareStopAsync(workload, request, StopToken)
                : await preparer.PrepareAsync(workload, request, null, StopToken);
        IReadOnlyList<ObservedPod> pods = rollout.Observation.Set.Pods;
        rollout = rollout with
        {
            Operation = rollout.Operation with { ConfirmedPods = [.. pods.Select(static pod => pod.Uid)] },
        };
        string[] podNames = [.. names.Select(name => NormalizeCase(name, pods))];
        rollout = WithServers(rollout, podNames);
        if (
            AgentRules.MustWaitForServer(rollout.Observation.Set) || StartGuardRules.MustWaitForComparison(rollout.View)
        )
        {
            rollout = rollout with { Operation = rollout.Operation with { NoWait = false } };
        }

        // There is one question for each server, so the risks come before all of them.
        foreach (string risk in rollout.Findings.Risks)
        {
            await WarnAsync(risk);
        }

        IReadOnlyList<string> servers = await ConfirmServersAsync(cluster, rollout, podNames);
        if (servers.Count == 0)
        {
            return;
        }

        // Afterward, the servers can still lack a leader.
        if (rollout.Operation.NoWait)
        {
            await IdentityRecorder.RecordAsync(cluster, workload, StopToken);
        }

        rollout = WithServers(rollout, servers);
        var progress = new OperationProgress(this, DescribeActivity(servers), rollout.Plan);
        OperationRunner runner = progress.CreateRunner(cluster, preparer);
        await this.RunWithEventsAsync(
            cluster,
            workload,
            () => runner.RunAsync(rollout, TimeSpan.FromSeconds(TimeoutSeconds), StopToken),
            string.Join(", ", servers),
            rollout.Effect.Summary
        );
        if (rollout.Template is not null)
        {
            await new SetSource(cluster, workload).ReleaseFieldsAsync(StopToken);
        }

        if (PassThru)
        {
            PetSetObservation observation = await cluster.Observer.ObserveAgainAsync(workload, default, StopToken);
            await WriteServersAsync(servers, observation.ToPets());
            return;
        }

        string result = DescribeResult(
            $"{string.Join(", ", servers)} of {workload.FullName}",
            !rollout.Operation.NoWait
        );
        if (rollout.Operation.Kind == OperationKind.Reset)
        {
            result = CatalogRules.AppendLostTokenNote(result, rollout.Observation.Set);
        }

        result += await new ClientImpactReader(cluster).DescribeResultAsync(rollout, StopToken);
        await NotifyAsync(result);

        string DescribeActivity(IEnumerable<string> serverNames) =>
            $"{Terms.Active} {string.Join(", ", serverNames)} of {workload.FullName}";
    }

    private static string NormalizeCase(string name, IReadOnlyList<ObservedPod> pods) =>
        pods.FirstOrDefault(pod => pod.Name.Equals(name, StringComparison.OrdinalIgnoreCase))?.Name ?? name;

    // The update that restarts an only server names no server.
    private static PreparedRollout WithServers(PreparedRollout rollout, IReadOnlyList<string> servers) =>
        rollout.Operation.IsRestart
            ? rollout
            : rollout with
            {
                Operation = rollout.Operation with { NamedServers = servers },
            };

    // An interrupted operation on the same servers is one question. Otherwise there is one for each server.
    private async Task<IReadOnlyList<string>> ConfirmServersAsync(
        ClusterConnection cluster,
        PreparedRollout rollout,
        string[] servers
    )
    {
        if (OperationContinuation.Continues(rollout.Operation, rollout.Observation))
        {
            return await ConfirmServersAsync(cluster, rollout, servers, isResumed: true) ? servers : [];
        }

        var confirmedServers = new List<string>();
        foreach (string server in servers)
        {
            await ReportErrorsAsync(async () =>
            {
                if (await ConfirmServersAsync(cluster, WithServers(rollout, [server]), [server], isResumed: false))
                {
                    confirmedServers.Add(server);
                }
            });
        }

        return confirmedServers;
    }

    private Task<bool> ConfirmServersAsync(
        ClusterConnection cluster,
        PreparedRollout rollout,
        string[] names,
        bool isResumed
    )
    {
        OperationRequest operation = rollout.Operation;
        OperationObservation observation = rollout.Observation;
        RolloutChange effect = rollout.Effect;
        string servers = string.Join(", ", names);

        // If an interrupted run has stopped no server yet, the runner cancels the operation.
        PlanRefusal? refusal = OperationPlanner.Decide(operation, observation).Refusal
            ?? effect.CheckIncompleteUpdate(rollout.View);
        if (refusal is not null && OperationPlanner.FindCancellationStep(operation, observation) is null)
        {
            throw refusal.ToException(servers);
        }

        ConsulPetPlan plan = rollout.Plan(observation);
        string headline = isResumed
            ? $"{plan.Target} (resuming an interrupted {Terms.Verb.ToLowerInvariant()})"
            : plan.Target;
        string set = DescribePetSet(cluster, rollout.Workload);
        string verb = isResumed ? $"Continue {Terms.Active.ToLowerInvariant()}" : Terms.Verb;
        string question = $"{verb} {servers} of {set}?{DescribeLeader(observation, names)}";
        if (rollout.WithoutGuard is { } fallback)
        {
            AddPlanNote(StartGuardRules.DescribeFallback(fallback.View));
        }

        return ConfirmAsync(
            TableText.FormatPlan(headline, plan.Steps),
            question,
            [.. effect.Describe(), .. rollout.Findings.Notes],
            [.. effect.GetWarnings(rollout.View)]
        );
    }

    // The new Pods of a DaemonSet have other names. They are the youngest ones.
    private async Task WriteServersAsync(IReadOnlyList<string> previousNames, IReadOnlyList<ConsulPet> currentServers)
    {
        ConsulPet[] sameNameServers =
        [
            .. previousNames
                .Select(name => currentServers.FirstOrDefault(server => server.Name == name))
                .OfType<ConsulPet>(),
        ];
        IEnumerable<ConsulPet> replacements = currentServers
            .Except(sameNameServers)
            .OrderByDescending(static server => server.Created)
            .Take(previousNames.Count - sameNameServers.Length);
        await WriteAllAsync(sameNameServers.Concat(replacements));
    }
}
