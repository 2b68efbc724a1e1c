using System.Text.Json.Nodes;

namespace ConsulPets.Operations;

/// <summary>
/// Raises a low CPU limit for a restart in place, so that the server is back before gossip reports it as failed. A
/// rollout never depends on it: each step is tried once.
/// </summary>
internal static class CpuLending
{
    /// <summary>Returns the step that lends a server CPU. Null if it has the loan, or gets none.</summary>
    public static OperationStep? Lend(OperationView view, ObservedPod pod)
    {
        bool wasTried = view.Observation.Outcomes.Any(outcome =>
            outcome.Step.Kind == OperationStepKind.LendCpu && outcome.Step.Uid == pod.Uid
        );
        if (wasTried || pod.CpuLoan is not null || view.FindUpdate(pod)?.CpuLoan is not { } loan)
        {
            return null;
        }

        // Somebody can have resized the Pod since the plan.
        return CpuAmounts.From(JsonNode.Parse(pod.Resources)!) == loan.Own
            ? new OperationStep(OperationStepKind.LendCpu, pod.Name, "raise the CPU limit of") { Uid = pod.Uid }
            : null;
    }

    /// <summary>Returns the step that ends a loan. Null if there is none that this run can end.</summary>
    /// <param name="excludedPodUid">The UID of the Pod that may keep its loan.</param>
    public static OperationStep? TakeBack(OperationView view, string? excludedPodUid = null)
    {
        ObservedPod? pod = view.Set.Pods.FirstOrDefault(pod =>
            pod is { CpuLoan: not null, Deleting: false } && pod.Uid != excludedPodUid && !HasFailed(pod)
        );
        return pod is null
            ? null
            : new OperationStep(OperationStepKind.RestoreCpu, pod.Name, "restore the CPU limit of")
            {
                Uid = pod.Uid,
                Reason = "an interrupted command has raised it",
            };

        bool HasFailed(ObservedPod pod) =>
            view.Observation.Outcomes.Any(outcome =>
                outcome is { Step.Kind: OperationStepKind.RestoreCpu, Error: not null } && outcome.Step.Uid == pod.Uid
            );
    }

    /// <summary>Returns what the plan says about the loan of a server.</summary>
    public static string Describe(CpuLoan loan) =>
        $"with {loan.Lent.Limit} of CPU instead of {loan.Own.Limit} until the server has caught up, "
        + "if its node has room";
}
