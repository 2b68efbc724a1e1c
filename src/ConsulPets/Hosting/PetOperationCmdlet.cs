using System.Management.Automation;
using ConsulPets.Agents;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Formatting;
using ConsulPets.Operations;
using ConsulPets.Raft;

namespace ConsulPets.Hosting;

/// <summary>A command that stops the servers that the user named, one at a time, if the others keep quorum.</summary>
public abstract class PetOperationCmdlet : PetSetCmdlet
{
    private readonly List<ConsulPet> received = [];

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
    [Alias("Timeout")]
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
            received.AddRange(InputObject);
            return;
        }

        ClusterConnection cluster = await OpenAsync();
        string namespaceName = NamespaceOf(cluster, PetSet);
        var servers = new List<(string Set, string Name)>();
        foreach (string name in Name)
        {
            await ReportErrorsAsync(async () =>
                servers.Add((PetSet?.Name ?? await FindPetSetOfAsync(cluster, namespaceName, name), name))
            );
        }

        foreach (
            IGrouping<string, string> set in servers.GroupBy(
                static server => server.Set,
                static server => server.Name,
                StringComparer.Ordinal
            )
        )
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
        foreach (
            IGrouping<string, ConsulPet> set in received.GroupBy(static pet =>
                $"{pet.KubeConfig} {pet.Context} {pet.Namespace}/{pet.PetSet}"
            )
        )
        {
            await ReportErrorsAsync(async () =>
            {
                UseLocationOf(set.First());
                ClusterConnection cluster = await OpenAsync();
                await RunAsync(
                    cluster,
                    NamespaceOf(cluster, null),
                    set.First().PetSet,
                    [.. set.Select(static pet => pet.Name)]
                );
            });
        }
    }

    /// <summary>Returns the operation for these servers.</summary>
    private protected abstract OperationRequest Request(IReadOnlyList<string> servers);

    /// <summary>Returns the message for the end.</summary>
    /// <param name="servers">The servers with their pet set.</param>
    /// <param name="hasWaited">Whether the command has waited for the servers.</param>
    private protected abstract string Result(string servers, bool hasWaited);

    private async Task<string> FindPetSetOfAsync(ClusterConnection cluster, string namespaceName, string name)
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
                && PetName.Ordinal(name, set.Name) is { } ordinal
                && set.Wants(ordinal);
            if (
                isExpected
                || (await cluster.Observer.PetNamesAsync(namespaceName, set.Name, StopToken)).Contains(
                    name,
                    StringComparer.OrdinalIgnoreCase
                )
            )
            {
                return set.Name;
            }
        }

        throw MissingPet.Error(
            name,
            namespaceName,
            sets.Select(static set => set.Name),
            await cluster.Observer.PetNamesAsync(namespaceName, null, StopToken)
        );
    }

    private async Task RunAsync(ClusterConnection cluster, string namespaceName, string set, string[] names)
    {
        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(namespaceName, set, StopToken);
        PreparedRollout rollout = await new RolloutPreparer(Show(cluster, Activity(names)), Force).PrepareAsync(
            workload,
            Request(names),
            null,
            StopToken
        );
        IReadOnlyList<ObservedPod> pods = rollout.Observation.Set.Pods;
        rollout = rollout with
        {
            Operation = rollout.Operation with { ConfirmedPods = [.. pods.Select(static pod => pod.Uid)] },
        };
        rollout = Of(
            rollout,
            [
                .. names.Select(name =>
                    pods.FirstOrDefault(pod => pod.Name.Equals(name, StringComparison.OrdinalIgnoreCase))?.Name ?? name
                ),
            ]
        );
        if (AgentRules.MustWaitForServer(rollout.Observation.Set))
        {
            rollout = rollout with { Operation = rollout.Operation with { NoWait = false } };
        }

        // There is one question for each server, so the risks come before all of them.
        foreach (string risk in rollout.Findings.Risks)
        {
            await WarnAsync(risk);
        }

        IReadOnlyList<string> servers = await ConfirmServersAsync(cluster, rollout);
        if (servers.Count == 0)
        {
            return;
        }

        rollout = Of(rollout, servers);
        OperationRunner runner = new OperationProgress(this, Activity(servers), rollout.Plan).CreateRunner(cluster);
        await this.RecordAsync(
            cluster,
            workload,
            () => runner.RunAsync(rollout, TimeSpan.FromSeconds(TimeoutSeconds), StopToken),
            string.Join(", ", servers),
            rollout.Effect.Summary
        );
        if (PassThru)
        {
            PetSetObservation after = await cluster.Observer.ObserveAgainAsync(workload, default, StopToken);
            await WriteServersAsync(servers, after.ToPets());
            return;
        }

        string result = Result($"{string.Join(", ", servers)} of {workload.FullName}", !rollout.Operation.NoWait);
        if (rollout.Operation.Kind == OperationKind.Reset)
        {
            result = CatalogRules.WithLostTokens(result, rollout.Observation.Set);
        }

        await NotifyAsync(result + await new ApplicationReader(cluster).ResultAsync(rollout, StopToken));

        string Activity(IEnumerable<string> pets) => $"{Terms.Active} {string.Join(", ", pets)} of {workload.FullName}";
    }

    private static PreparedRollout Of(PreparedRollout rollout, IReadOnlyList<string> servers) =>
        rollout with
        {
            Operation = rollout.Operation with { Pets = servers },
        };

    // An interrupted operation on the same servers is one question. Otherwise there is one for each server.
    private async Task<IReadOnlyList<string>> ConfirmServersAsync(ClusterConnection cluster, PreparedRollout rollout)
    {
        IReadOnlyList<string> servers = rollout.Operation.Pets!;
        if (OperationContinuation.Continues(rollout.Operation, rollout.Observation))
        {
            return await ConfirmServersAsync(cluster, rollout, isResumed: true) ? servers : [];
        }

        var confirmed = new List<string>();
        foreach (string server in servers)
        {
            await ReportErrorsAsync(async () =>
            {
                if (await ConfirmServersAsync(cluster, Of(rollout, [server]), isResumed: false))
                {
                    confirmed.Add(server);
                }
            });
        }

        return confirmed;
    }

    private Task<bool> ConfirmServersAsync(ClusterConnection cluster, PreparedRollout rollout, bool isResumed)
    {
        (OperationRequest operation, OperationObservation observation, RolloutChange effect) = (
            rollout.Operation,
            rollout.Observation,
            rollout.Effect
        );
        string servers = string.Join(", ", operation.Pets!);

        // If an interrupted run has stopped no server yet, the runner withdraws it.
        PlanRefusal? refusal = OperationPlanner.Decide(operation, observation).Refusal ?? effect.Refusal(rollout.View);
        if (refusal is not null && OperationPlanner.Cancellation(operation, observation) is null)
        {
            throw refusal.ToException(servers);
        }

        ConsulPetPlan plan = rollout.Plan(observation);
        string headline = isResumed
            ? $"{plan.Target} (resuming an interrupted {Terms.Verb.ToLowerInvariant()})"
            : plan.Target;
        string set = Describe(cluster, rollout.Workload);
        string question =
            $"{(isResumed ? $"Continue {Terms.Active.ToLowerInvariant()}" : Terms.Verb)} {servers} of "
            + $"{set}?{DescribeLeader(observation, operation.Pets!)}";
        return ConfirmAsync(
            TableText.Plan(headline, plan.Steps),
            question,
            [.. effect.Describe(), .. rollout.Findings.Notes],
            [.. effect.Warnings(rollout.View)]
        );
    }

    // The new Pods of a DaemonSet have other names. They are the youngest ones.
    private async Task WriteServersAsync(IReadOnlyList<string> previous, IReadOnlyList<ConsulPet> current)
    {
        ConsulPet[] same =
        [
            .. previous.Select(name => current.FirstOrDefault(pet => pet.Name == name)).OfType<ConsulPet>(),
        ];
        await WriteAllAsync(
            same.Concat(
                current.Except(same).OrderByDescending(static pet => pet.Created).Take(previous.Count - same.Length)
            )
        );
    }
}
