using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Predicts the steps of an operation, for -WhatIf. It runs the planner on a simulated set in which every step succeeds and every server recovers, so the plan
/// is what happens.
/// </summary>
internal sealed class OperationPreview
{
    private const int MostSteps = 1000;

    private readonly OperationRequest operation;
    private readonly string updatedRevision;
    private readonly List<ConsulPetStep> steps = [];
    private OperationObservation now;
    private string? order;

    private OperationPreview(OperationRequest operation, OperationObservation observation, string? updatedRevision)
    {
        this.operation = operation;
        this.updatedRevision = updatedRevision ?? "updated";
        now = observation with
        {
            Earlier = null,
            CountedAsUpdated = null,
            Following = [.. observation.Set.Pods.Select(static pod => pod.Name)],
            Set = observation.Set with { Neighbors = [] },
            CanTransferLeadership = new OperationView(operation, observation).CanTransfer,

            // A server that is down cannot report this. The operation asks again when it has recovered.
            LeavesOnTerminate = observation.LeavesOnTerminate
                ?? (observation.Set.Pods.All(static pod => pod is { Running: true, Deleting: false }) ? null : true),
        };
    }

    private OperationView View => new(operation, now);

    // An empty set has no voters, and none can fail.
    private (int? Voters, int? Tolerance) Quorum => now.Set.Pods.Count == 0 ? (0, 0) : (View.Quorum?.Voters, View.Quorum?.Tolerance);

    /// <summary>Returns the plan. It contains a refusal if the operation would stop halfway.</summary>
    /// <param name="changes">The changes to the Pod template.</param>
    /// <param name="updatedRevision">The revision of Pods that already have the requested template. Null if there are none.</param>
    /// <param name="backups">The CronJob of the backups. Null if it does not change.</param>
    public static ConsulPetPlan Of(
        OperationRequest operation,
        OperationObservation observation,
        IReadOnlyList<string>? changes = null,
        string? updatedRevision = null,
        bool addsRecoveryToken = false,
        string? backups = null
    )
    {
        var preview = new OperationPreview(operation, observation, updatedRevision);
        if (backups is not null)
        {
            preview.Add(
                new OperationStep(OperationStepKind.AnnotateOperation, backups, "update the CronJob"),
                "it tests backups with the same image",
                (null, null),
                0
            );
        }

        if (addsRecoveryToken)
        {
            // Consul accepts no other token from a server that restarts without a leader.
            var token = new OperationStep(OperationStepKind.AnnotateOperation, observation.Set.Workload.Name, "add a recovery token to");
            preview.Add(token, "servers accept it after a restart without a leader", preview.Quorum, 0);
        }

        PlanRefusal? refusal = preview.Run(changes is { Count: > 0 } ? string.Join(", ", changes) : "the previous template");
        return new ConsulPetPlan(observation.Set.Workload.FullName, preview.steps, refusal);
    }

    private PlanRefusal? Run(string changes)
    {
        bool hasRecovered = false;
        for (int count = 0; count < MostSteps; count++)
        {
            OperationDecision decision = OperationPlanner.Decide(operation, now);
            if (decision.Step is { } step)
            {
                (int? Voters, int? Tolerance) before = Quorum;
                ObservedPod? stopped = Stopped(step);
                int lost = stopped is not null && View.IsHealthyVoter(stopped) ? 1 : 0;
                bool isVisible = IsVisible(step);
                string reason = step.Kind == OperationStepKind.WriteTemplate ? changes : step.Reason ?? Reason(stopped) + Way(stopped);
                Apply(step, stopped);
                if (isVisible)
                {
                    Add(step, reason, before, lost);
                }

                hasRecovered = false;
                if (step.Kind == OperationStepKind.ReleaseOperation)
                {
                    return null;
                }
            }
            else if (decision.Kind == OperationDecisionKind.Hold && !hasRecovered)
            {
                Recover();
                hasRecovered = true;
            }
            else
            {
                return decision.Refusal;
            }
        }

        return null;
    }

    // Writes that only the planner needs are not shown.
    private bool IsVisible(OperationStep step)
    {
        bool isPreparation = step.State?.Window is not null || now.State?.Window is not null && step.Kind == OperationStepKind.SetPartition;
        return !isPreparation
            && step.Kind is not (OperationStepKind.AnnotateOperation or OperationStepKind.LowerPartition or OperationStepKind.ReleaseOperation);
    }

    // The Pod that a step replaces.
    private ObservedPod? Stopped(OperationStep step) =>
        step.Kind is OperationStepKind.DeletePod or OperationStepKind.SetPartition or OperationStepKind.RestartInPlace
            ? now.Set.Pods.FirstOrDefault(pod => pod.Name == step.Target)
            : null;

    private string Reason(ObservedPod? stopped)
    {
        if (stopped is not null && View.IsOnlyServer)
        {
            return "the only server, so Consul is unavailable until it restarts";
        }

        return order ?? (stopped is not null && !View.IsHealthyInRole(stopped) ? "it is not healthy" : "after all servers are healthy");
    }

    private string Way(ObservedPod? stopped) =>
        stopped is not null && operation.InPlace && InPlaceRollout.Obstacle(View, stopped) is { } obstacle
            ? $", in a new Pod because {obstacle}"
            : string.Empty;

    private void Add(OperationStep step, string reason, (int? Voters, int? Tolerance) before, int lost)
    {
        (int? Voters, int? Tolerance) after = Quorum;
        bool isRestart =
            step.Kind is OperationStepKind.DeletePod or OperationStepKind.RestartInPlace
            || (step.Kind == OperationStepKind.SetPartition && step.Reason is null);
        if (isRestart || step.Kind == OperationStepKind.SetReplicas)
        {
            order = after.Voters < before.Voters ? $"after {step.Target} has left Raft" : $"after {step.Target} is healthy";
        }

        steps.Add(
            new ConsulPetStep(step.Action, step.Target, reason)
            {
                Server = (isRestart || step.Kind == OperationStepKind.SetReplicas) && step.Target != now.Set.Workload.Name ? step.Target : null,
                VotersBefore = before.Voters,
                VotersAfter = isRestart ? before.Voters : after.Voters,
                ToleranceBefore = before.Tolerance,
                ToleranceAfter = isRestart ? before.Tolerance - lost : after.Tolerance,
            }
        );
    }

    private void Apply(OperationStep step, ObservedPod? stopped)
    {
        if (step.State is { } state)
        {
            Write(state);
        }

        switch (step.Kind)
        {
            case OperationStepKind.TransferLeadership:
                Lead(step.Id);
                break;
            case OperationStepKind.RestartInPlace:
                Run(
                    stopped! with
                    {
                        Image = now.Set.Workload.Image,
                        Revision = now.Set.Workload.UpdateRevision,
                        Restarted = new(now.State!.Run, now.Set.Taken, string.Empty, null, 0),
                    }
                );
                return;
            case OperationStepKind.PauseCleanup or OperationStepKind.ResumeCleanup:
                now = now with { Autopilot = now.Autopilot! with { CleanupDeadServers = step.Kind == OperationStepKind.ResumeCleanup } };
                break;
            case OperationStepKind.SetUpgradeMigration:
                now = now with { Autopilot = now.Autopilot! with { DisableUpgradeMigration = step.Number == 0 } };
                break;
            case OperationStepKind.SetMinQuorum:
                now = now with { Autopilot = now.Autopilot! with { MinQuorum = step.Number!.Value } };
                break;
            case OperationStepKind.SetBootstrapExpect:
                now = now with { Bootstrap = new ObservedBootstrap([step.Number!.Value], null) };
                break;
            case OperationStepKind.DeleteClaim:
                now = now with { Set = now.Set with { Claims = [.. now.Set.Claims.Where(claim => claim.Name != step.Target)] } };
                break;
            default:
                break;
        }

        if (stopped is not null)
        {
            Replace(stopped);
        }
    }

    // The controller adds and removes Pods.
    private void Write(OperationState state)
    {
        ObservedWorkload workload = now.Set.Workload;
        bool isUpdated = state.Written.TemplateHash != now.TemplateHash;
        bool isStatefulSet = workload.Kind == PetSetKind.StatefulSet;
        workload = workload with
        {
            Replicas = isStatefulSet ? state.Written.Replicas : workload.Replicas,
            Partition = state.Written.Partition,
            IsRolledOut = workload.IsRolledOut && !isUpdated,
            Image = isUpdated ? operation.Image ?? "updated" : workload.Image,
            UpdateRevision = isUpdated && isStatefulSet ? updatedRevision : workload.UpdateRevision,
            UpdatedPods = isStatefulSet ? null : workload.Replicas,
            ControllerIsCurrent = true,
        };
        now = now with
        {
            State = state,
            OnDelete = state.Written.OnDelete,
            TemplateHash = state.Written.TemplateHash,
            Set = now.Set with { Workload = workload },
        };
        RemoveUnwanted();
        Create();
    }

    private void RemoveUnwanted()
    {
        ObservedWorkload workload = now.Set.Workload;
        foreach (ObservedPod pod in now.Set.Pods.Where(pod => pod.OrdinalIn(workload) is { } ordinal && !workload.Wants(ordinal)))
        {
            Remove(pod);
        }
    }

    // All servers that belong to the set run, vote, and are stable. Dead servers are gone.
    private void Recover()
    {
        now = now with
        {
            Autopilot = now.Autopilot
                ?? new AutopilotSettings(1, TimeSpan.Zero) { HasMinQuorum = now.State is { Kind: OperationKind.Resume, LeavesOnTerminate: true } },
            Set = now.Set with
            {
                Workload = now.Set.Workload with
                {
                    ControllerIsCurrent = true,
                    IsRolledOut = now.Set.Pods.All(pod => pod.Revision == now.Set.Workload.UpdateRevision),
                    UpdateRevision = now.Set.Workload.UpdateRevision ?? updatedRevision,
                },
            },
        };
        RemoveUnwanted();
        foreach (ObservedPod pod in now.Set.Pods)
        {
            if (IsReplaced(pod))
            {
                bool isPlanned = OperationPlanner.Continues(operation, now) && View.IsOutdated(pod);
                (int? Voters, int? Tolerance) before = Quorum;
                Replace(pod);
                if (isPlanned)
                {
                    string action = now.State!.TemplateHash is null ? "restart" : "replace";
                    Add(new OperationStep(OperationStepKind.DeletePod, pod.Name, action), "in progress", before, 0);
                }
            }
            else
            {
                Run(pod);
            }
        }

        Create();
        if (now.Set.Consul is { } consul)
        {
            HashSet<string> healthy = [.. (consul.Peers ?? []).Select(static peer => peer.Id).Where(id => consul.IsHealthy(id) || IsOutside(id, consul))];
            SetConsul(
                consul with
                {
                    Members = [.. consul.Members.Where(member => member.NodeId is null || healthy.Contains(member.NodeId))],
                    Peers = [.. (consul.Peers ?? []).Where(peer => healthy.Contains(peer.Id))],
                    Health = [.. healthy.Select(static id => new ObservedServerHealth(id, true, true, DateTimeOffset.MinValue))],
                }
            );
        }
    }

    // The server belongs to another set in the same Consul cluster.
    private bool IsOutside(string id, ObservedConsul consul) =>
        now.Set.Workload is { Kind: PetSetKind.StatefulSet } workload
        && consul.Members.Any(member => member.NodeId == id && PetName.Ordinal(member.Name, workload.Name) is null);

    // The Pod is stopping, or the controller was told to replace it.
    private bool IsReplaced(ObservedPod pod) =>
        pod.Deleting
        || (
            now is { Set.Workload.Kind: PetSetKind.StatefulSet, State: { TemplateHash: not null, Written: { OnDelete: false } written } }
            && View.IsOutdated(pod)
            && View.Place(pod) >= written.Partition
        );

    private void Create()
    {
        ObservedWorkload workload = now.Set.Workload;
        foreach (int ordinal in workload.WantedOrdinals.Where(ordinal => !now.Set.Pods.Any(pod => pod.OrdinalIn(workload) == ordinal)))
        {
            string name = Invariant($"{workload.Name}-{ordinal}");
            Run(
                new ObservedPod
                {
                    Name = name,
                    Uid = $"new {name}",
                    Phase = string.Empty,
                    Ready = true,
                    Running = true,
                    Image = workload.Image,
                    Revision = workload.UpdateRevision,
                    ConsulPort = new ConsulPort("http", 8500),
                    Created = now.Set.Taken,
                }
            );
        }
    }

    // A DaemonSet's Pod returns under another name.
    private void Replace(ObservedPod pod)
    {
        ObservedWorkload workload = now.Set.Workload;
        bool isLeader = View.IsLeader(pod);
        if (workload.Kind == PetSetKind.DaemonSet || !now.Set.NeedsNoVote(pod))
        {
            Remove(pod);
        }

        Run(
            pod with
            {
                Name = workload.Kind == PetSetKind.StatefulSet ? pod.Name : $"the replacement of {pod.Name}",
                Uid = $"new {pod.Uid}",
                Image = workload.Image,
                Revision = workload.UpdateRevision ?? updatedRevision,
                PodIP = null,
                Restarted = null,
            }
        );
        if (isLeader)
        {
            Lead(now.Set.Consul!.Peers![0].Id);
        }
    }

    private void Remove(ObservedPod pod)
    {
        string? id = View.IdOf(pod);
        now = now with { Set = now.Set with { Pods = [.. now.Set.Pods.Where(other => other.Name != pod.Name)] } };
        if (now.Set.Consul is { } consul)
        {
            SetConsul(
                consul with
                {
                    Members = [.. consul.Members.Where(member => member.NodeId != id && member.Name != pod.Name)],
                    Peers = [.. (consul.Peers ?? []).Where(peer => peer.Id != id)],
                }
            );
        }
    }

    // Adds or changes a Pod so that its server is a healthy voter.
    private void Run(ObservedPod pod)
    {
        // Until gossip notices a restart, the member has the address of the previous Pod.
        ObservedMember? member = View.Matcher.Member(pod) ?? now.Set.Consul?.Members.FirstOrDefault(member => member.Name == pod.Name);
        string id = member?.NodeId ?? $"server {pod.Uid}";
        member ??= new ObservedMember(
            pod.Name,
            string.Empty,
            8301,
            ConsulMemberStatus.Alive,
            new Dictionary<string, string> { ["id"] = id, ["role"] = "consul" },
            2
        );
        ObservedPod running = pod with
        {
            Ready = true,
            Running = true,
            Deleting = false,
            PhaseDetail = null,
            Revision = pod.Revision ?? now.Set.Workload.UpdateRevision,
            ContainerId = "running",
            StartedImage = "updated",
            AgentNodeId = id,
            AgentAddress = member.Address,
        };
        now = now with { Set = now.Set with { Pods = [.. now.Set.Pods.Where(other => other.Name != pod.Name), running] } };
        ObservedConsul consul = now.Set.Consul ?? new ObservedConsul { AnsweredBy = pod.Name, Members = [] };
        bool isLeader = consul.Peers?.Any(peer => peer.IsLeader && peer.Id != id) != true;
        SetConsul(
            consul with
            {
                FilteredByAcls = false,
                PeersAreStale = false,
                Members =
                [
                    .. consul.Members.Where(other => other.NodeId != id && other.Name != member.Name),
                    member with
                    {
                        Status = ConsulMemberStatus.Alive,
                    },
                ],
                Peers =
                [
                    .. (consul.Peers ?? []).Where(peer => peer.Id != id),
                    new ObservedPeer(id, pod.Name, string.Empty, isLeader, isLeader || !consul.NeedsNoVote(id), "3", null),
                ],
                Health = [.. (consul.Health ?? []).Where(health => health.Id != id), new ObservedServerHealth(id, true, true, DateTimeOffset.MinValue)],
            }
        );
    }

    private void Lead(string? id) =>
        SetConsul(now.Set.Consul! with { Peers = [.. now.Set.Consul.Peers!.Select(peer => peer with { IsLeader = peer.Id == id })] });

    private void SetConsul(ObservedConsul consul) => now = now with { Set = now.Set with { Consul = consul } };
}
