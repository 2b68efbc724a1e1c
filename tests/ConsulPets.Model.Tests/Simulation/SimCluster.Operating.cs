using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>Carries out the steps of an operation.</summary>
internal sealed partial class SimCluster
{
    public SimService Service { get; } = new();

    /// <summary>Writes the part of a step that is in the workload.</summary>
    public void Record(OperationStep step)
    {
        if (step is { State: { } state, Kind: not OperationStepKind.ReleaseOperation })
        {
            WorkloadShape shape = state.WrittenShape;
            bool isChanged =
                (OnDelete, Template) != (shape.OnDelete, shape.TemplateHash)
                || (!scenario.IsDaemonSet && (Replicas, Partition) != (shape.Replicas, shape.Partition));
            State = state;
            OnDelete = shape.OnDelete;
            Template = shape.TemplateHash;
            Partition = shape.Partition;
            Replicas = scenario.IsDaemonSet ? Replicas : shape.Replicas;
            ResourceVersion++;
            Generation += isChanged ? 1 : 0;
        }
    }

    /// <returns>The error of a step that fails.</returns>
    public ErrorId? Write(OperationStep step, bool isKilledBetween = false)
    {
        Record(step);
        SimServer? server = Servers.FindLast(candidate => candidate.Id == step.Id);
        switch (step.Kind)
        {
            case OperationStepKind.DeletePod when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                DeletePod(pod);
                break;
            case OperationStepKind.RestartInPlace
                when FindPod(step.Target) is { IsRunning: true } pod && pod.Uid == step.Uid:
                Kill(pod.Server, random.Between(2, 4));
                pod.Restarted = new InPlaceRestart(State!.Run, ToTime(Now), $"{pod.Starts}", null, pod.Starts);
                pod.AppearsReadyUntil = pod.StartsAt;
                pod.WasSignaled = true;
                pod.Revision = State.TemplateHash ?? pod.Revision;
                pod.IsStuck = pod.Revision.StartsWith("bad", StringComparison.Ordinal);
                pod.Changed = step.Change! with { IsComplete = true };
                pod.FilesTemplate = scenario.ChangesFiles ? pod.FilesTemplate : pod.Revision;
                break;
            case OperationStepKind.Rejoin
                when FindPod(step.Target) is { Server.IsResponding: true } pod && pod.Uid == step.Uid:
                Kill(pod.Server, random.Between(2, 4));
                Leave(pod.Server);
                break;
            case OperationStepKind.PrepareRestart when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                (pod.Revision, pod.FilesTemplate, pod.Changed) = (InPlaceChange.Revision, Template, step.Change);
                break;
            case OperationStepKind.UpdateRunning when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                return UpdateRunning(pod, step.Change!);
            case OperationStepKind.LeaveService when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                Service.Leave(pod, step, isKilledBetween);
                break;
            case OperationStepKind.ReturnToService when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                Service.Return(pod, isKilledBetween);
                break;
            case OperationStepKind.LendCpu
            or OperationStepKind.RestoreCpu when FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                pod.HasCpuLoan = step.Kind == OperationStepKind.LendCpu;
                break;
            case OperationStepKind.RestoreSelector:
                Service.Selector = null;
                break;
            case OperationStepKind.PauseCleanup or OperationStepKind.ResumeCleanup:
                CleansUpDeadServers = step.Kind == OperationStepKind.ResumeCleanup;
                break;
            case OperationStepKind.TransferLeadership:
                TransferLeadership(step.Id!);
                break;
            case OperationStepKind.SetMinQuorum:
                MinQuorum = step.Number!.Value;
                break;
            case OperationStepKind.SetBootstrapExpect:
                BootstrapExpect = step.Number!.Value;
                break;
            case OperationStepKind.JoinGossip:
                JoinGossip(FindPod(step.Target)!.Server);
                break;
            case OperationStepKind.ForceLeave when server is not null:
                ForceLeave(server);
                break;
            case OperationStepKind.RemoveRaftPeer when server is not null:
                RemovePeer(server);
                break;
            case OperationStepKind.DeleteClaim:
                int claim = Claims.Keys.First(ordinal => ClaimName(ordinal) == step.Target);
                Claims[claim] = false;
                ClaimVersions[claim] = ClaimVersions.GetValueOrDefault(claim) + 1;
                break;
            case OperationStepKind.ReleaseOperation:
                State = step.State;
                ResourceVersion++;
                break;
            default:
                break;
        }

        return null;
    }

    // The step has several requests, and can end after each of them.
    private ErrorId? UpdateRunning(SimPod pod, InPlaceChange change)
    {
        bool isRejected = scenario.Harm == SimHarm.Rejected && IsHarmful(Template);
        ErrorId? error = scenario.UpdateMethod switch
        {
            UpdateMethod.Reload when isRejected => ErrorId.ConsulRequestFailed,
            UpdateMethod.Resources when isRejected => ErrorId.ChangeRejected,
            UpdateMethod.Reload when scenario.UpdateMethodFails => ErrorId.ConsulPermissionDenied,
            UpdateMethod.Resources when scenario.UpdateMethodFails => ErrorId.PodCommandFailed,
            _ => null,
        };

        // A Pod gets its previous resources back, unless it has just got its first limit.
        if (error is not null && scenario is { UpdateMethod: UpdateMethod.Resources, LimitsMemory: false })
        {
            return error;
        }

        (pod.Revision, pod.FilesTemplate, pod.Changed) = (InPlaceChange.Revision, State!.TemplateHash!, change);
        if (!pod.Server.IsResponding || random.Percent(15))
        {
            return null;
        }

        if (error is null)
        {
            (pod.LoadedTemplate, pod.LoadedAt) = (pod.FilesTemplate, Now);
            if (random.Percent(85))
            {
                pod.Revision = pod.FilesTemplate;
                pod.Changed = change with { IsComplete = true };
            }
        }

        return error;
    }
}
