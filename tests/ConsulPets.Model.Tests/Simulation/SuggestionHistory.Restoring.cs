using System.Globalization;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>Restores of snapshots.</summary>
internal sealed partial class SuggestionHistory
{
    private readonly List<SimFile> files = [];
    private SimStore store = null!;
    private SimFile? unfinishedFile;
    private int token = 1;

    /// <summary>The planner of restores. A test can break one of its rules.</summary>
    public Func<RestoreRequest, RestoreProgress, RestoreObservation, Decision<RestoreStep>> Planner { get; init; } =
        RestorePlanner.Decide;

    /// <summary>The steps and the results of the restores.</summary>
    public HashSet<string> Restores { get; } = new(StringComparer.Ordinal);

    // Somebody saves snapshots, replaces the management token, and restores an earlier snapshot, or the data from
    // before a restore.
    private void UseSnapshots()
    {
        if (cluster.Leader is null)
        {
            return;
        }

        if (random.Percent(20))
        {
            SimFile file = store.Save();
            if (!random.Percent(90))
            {
                file = file with { Content = file.Content with { ConsulVersion = new Version(1, 22, 0) } };
            }

            files.Add(file);
        }

        if (random.Percent(5))
        {
            store.TryWrite(data => data with { Token = data.Token + 1 });
            token = store.Data.Token;
        }

        if (random.Percent(10) && files.Count > 0)
        {
            Restore(files[random.Next(files.Count)], random.Percent(50) ? random.Between(1, 60) : 300);
        }
    }

    private void Restore(SimFile file, int seconds, bool allowsConcurrentRestore = true)
    {
        var request = new RestoreRequest(
            $"{file.Content.Index}.snap",
            file.Content,
            "previous.snap",
            Force: false,
            SkipTest: random.Percent(50)
        )
        {
            Run = string.Create(CultureInfo.InvariantCulture, $"restore-{++runs}"),
        };
        RestoreObservation observation = ObserveRestore();
        var progress = new RestoreProgress { KnownState = observation.State };
        if (Planner(request, progress, observation).Refusal is { } refusal)
        {
            HandleRefusal(request, progress, refusal);
            return;
        }

        // Another command can run while the user reads the plan.
        string confirmedRun =
            observation.State is { } state && state.Snapshot == RestoreState.GetSnapshotId(file.Content)
                ? state.Run
                : request.Run;
        string action = confirmedRun == request.Run ? $"restore {request.File}" : $"finish {confirmedRun}";
        cluster.Log($"{request.Run}: the user agrees to {action}");
        if (allowsConcurrentRestore && random.Percent(10))
        {
            Restore(files[random.Next(files.Count)], random.Between(1, 100), allowsConcurrentRestore: false);
        }

        store.AreClientsStopped = true;
        Run(request, progress, file, confirmedRun, cluster.Now + seconds);
        store.AreClientsStopped = false;
    }

    private void Run(RestoreRequest request, RestoreProgress progress, SimFile file, string confirmedRun, int killAt)
    {
        SimFile? backup = null;
        while (cluster.Now < killAt)
        {
            RestoreObservation observation = ObserveRestore();
            Decision<RestoreStep> decision = Planner(request, progress, observation);
            string? message = decision.WaitReason ?? decision.Step?.ToString();
            if (message is not null && message != lastMessage)
            {
                lastMessage = message;
                cluster.Log($"{request.Run}: {message}");
            }

            if (decision.Refusal is { } refusal)
            {
                HandleRefusal(request, progress, refusal);
                return;
            }

            progress = progress.WithDecision(observation, decision);
            if (decision.Step is { } step)
            {
                if (step == RestoreStep.Save)
                {
                    backup = store.Save();
                    files.Add(backup);
                }

                Restores.Add(step.ToString());
                if (TryExecuteStep(step, request, observation, file, backup, confirmedRun))
                {
                    progress = progress with { ExecutedSteps = progress.ExecutedSteps.Add(step) };
                }

                if (random.Percent(3))
                {
                    break;
                }
            }
            else if (decision.IsDone)
            {
                Require(
                    store.Data.RestoredBy == confirmedRun,
                    $"the command reports that {confirmedRun} is restored, and the set has other data"
                );
                Restores.Add("restored");
                return;
            }

            AdvanceTime(random.Between(1, 4));
            if (cluster.Now < FailuresEndAt && random.Percent(5))
            {
                InjectFailures(cluster.Scenario.Size);
            }
        }

        Restores.Add("killed");
        cluster.Log($"{request.Run} is killed");
    }

    private void HandleRefusal(RestoreRequest request, RestoreProgress progress, PlanRefusal refusal)
    {
        cluster.Log($"{request.Run}: {refusal.Message}");
        Restores.Add(refusal.ErrorId.ToString());
        pastSuggestions.AddRange(refusal.Suggestions);
        if (refusal.ErrorId == ErrorId.SnapshotNotRestored)
        {
            string run = progress.KnownState!.Run;
            Require(
                store.Data.RestoredBy != run,
                $"the command reports that {run} is not restored, and the data is replaced"
            );
            store.Cancel(run);
        }

        token = refusal.ErrorId is ErrorId.TokenNotRestored or ErrorId.ConsulResultsFiltered ? store.Data.Token : token;
    }

    // Returns false if the request failed.
    private bool TryExecuteStep(
        RestoreStep step,
        RestoreRequest request,
        RestoreObservation observation,
        SimFile file,
        SimFile? backup,
        string confirmedRun
    )
    {
        switch (step)
        {
            case RestoreStep.Test:
                AdvanceTime(random.Between(5, 20));
                return true;
            case RestoreStep.Record when store.TryWrite(data => data with { Marker = request.Run }):
                unfinishedFile = file;
                store.State = new RestoreState
                {
                    Run = request.Run,
                    File = request.File,
                    Snapshot = RestoreState.GetSnapshotId(file.Content),
                    Previous = request.PreviousPath,
                };
                return true;
            case RestoreStep.Restore when cluster.Leader is not null:
                Require(confirmedRun == request.Run, "the user agreed to finish a restore, and the command starts one");
                SendSnapshot(request.Run, file, backup);
                return true;
            case RestoreStep.SetMinQuorum when store.TryWrite(static data => data):
                cluster.MinQuorum = RaftQuorum.Majority(observation.Set.Consul!.Quorum!.Voters);
                return true;
            case RestoreStep.CorrectCatalog:
                string outdatedNode = CatalogRules
                    .Decide(observation.Set.Consul!.Members, observation.Nodes)
                    .OutdatedNode!.Name;
                return store.TryWrite(data => data with { Outdated = data.Outdated.Remove(outdatedNode) });
            case RestoreStep.Finish when store.TryWrite(static data => data with { Marker = null }):
                store.State = null;
                return true;
            case RestoreStep.Cancel:
                WaitForRestore();
                if (store.LeaderData.Marker == observation.Marker?.Run && store.TryWrite(static data => data))
                {
                    store.State = null;
                    store.TryWrite(static data => data with { Marker = null });
                }

                return true;
            default:
                return step is RestoreStep.Save or RestoreStep.Compare;
        }
    }

    // The response can be lost, and so can the request.
    private void SendSnapshot(string run, SimFile file, SimFile? backup)
    {
        if (random.Percent(10))
        {
            return;
        }

        store.Restore(run, file, backup, (random.Percent(20) ? random.Between(3, 20) : 1, random.Between(1, 15)));
        if (random.Percent(70))
        {
            while (store.IsRestoring)
            {
                if (random.Percent(3))
                {
                    cluster.LoseLeader();
                }

                AdvanceTime(1);
            }
        }
    }

    // A write waits until a restore in progress has ended.
    private void WaitForRestore()
    {
        while (store.IsReplacing)
        {
            AdvanceTime(1);
        }
    }

    private RestoreObservation ObserveRestore()
    {
        RestoreState? state = store.State;
        PetSetObservation set = Observe(null).Set;
        var observation = new RestoreObservation { Set = set, State = state };
        if (state is null || ConsulPreconditions.Check(set) is not null)
        {
            return observation;
        }

        return observation with
        {
            Marker = store.LeaderData.Marker is { } run ? (run, 1) : null,
            Autopilot = CheckInput
                .Of(set)
                .MinQuorum(cluster.MinQuorum)
                .Evidence.GetResult(SetEvidence.Autopilot)
                .Require(),
            Nodes =
            [
                .. set.Consul!.Members.Select(member => new CatalogNode(
                    member.Name,
                    store.LeaderData.Outdated.GetValueOrDefault(member.Name, member.NodeId!),
                    member.Datacenter
                )),
            ],
        };
    }
}
