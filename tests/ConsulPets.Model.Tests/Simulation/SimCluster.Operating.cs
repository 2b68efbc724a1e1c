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
            case OperationStepKind.DeletePod when PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                DeletePod(pod);
                break;
            case OperationStepKind.RestartInPlace
                when PodNamed(step.Target) is { IsRunning: true } pod && pod.Uid == step.Uid:
                Kill(pod.Server, random.Between(2, 4));
                pod.Restarted = new InPlaceRestart(State!.Run, At(Now), $"{pod.Starts}", null, pod.Starts);
                pod.LooksWellUntil = pod.StartsAt;
                pod.WasSignaled = true;
                pod.Revision = State.TemplateHash ?? pod.Revision;
                pod.IsStuck = pod.Revision.StartsWith("bad", StringComparison.Ordinal);
                pod.Changed = step.Change! with { IsComplete = true };
                pod.Files = scenario.ChangesFiles ? pod.Files : pod.Revision;
                break;
            case OperationStepKind.Rejoin
                when PodNamed(step.Target) is { Server.Answers: true } pod && pod.Uid == step.Uid:
                Kill(pod.Server, random.Between(2, 4));
                Leave(pod.Server);
                break;
            case OperationStepKind.PrepareRestart when PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                (pod.Revision, pod.Files, pod.Changed) = (InPlaceChange.Revision, Template, step.Change);
                break;
            case OperationStepKind.UpdateRunning when PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                return UpdateRunning(pod, step.Change!);
            case OperationStepKind.LeaveService when PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                Service.Leave(pod, step, isKilledBetween);
                break;
            case OperationStepKind.ReturnToService when PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                Service.Return(pod, isKilledBetween);
                break;
            case OperationStepKind.RestoreSelector:
                Service.Selector = null;
                break;
            case OperationStepKind.PauseCleanup or OperationStepKind.ResumeCleanup:
                CleansUp = step.Kind == OperationStepKind.ResumeCleanup;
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
                JoinGossip(PodNamed(step.Target)!.Server);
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
        ErrorId? error = scenario.Way switch
        {
            UpdateMethod.Reload when isRejected => ErrorId.ConsulRequestFailed,
            UpdateMethod.Resources when isRejected => ErrorId.ChangeRejected,
            UpdateMethod.Reload when scenario.WayFails => ErrorId.ConsulPermissionDenied,
            UpdateMethod.Resources when scenario.WayFails => ErrorId.PodCommandFailed,
            _ => null,
        };

        // A Pod gets its previous resources back, unless it has just got its first limit.
        if (error is not null && scenario is { Way: UpdateMethod.Resources, LimitsMemory: false })
        {
            return error;
        }

        (pod.Revision, pod.Files, pod.Changed) = (InPlaceChange.Revision, State!.TemplateHash!, change);
        if (!pod.Server.Answers || random.Percent(15))
        {
            return null;
        }

        if (error is null)
        {
            (pod.Loaded, pod.LoadedAt) = (pod.Files, Now);
            if (random.Percent(85))
            {
                pod.Revision = pod.Files;
                pod.Changed = change with { IsComplete = true };
            }
        }

        return error;
    }
}
