using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The rules for servers whose version can drop writes while they start.</summary>
internal static class SimDataRules
{
    public static void CheckStep(SimCluster cluster, OperationStep step)
    {
        SimScenario scenario = cluster.Scenario;
        if (scenario.HasGuard)
        {
            SimBreach.ThrowUnless(step.Kind != OperationStepKind.Rejoin, "a guarded server restarts a second time");
            SimBreach.ThrowUnless(
                step.SnapshotsFirst.Count == 0,
                "a guarded server takes a snapshot that it does not need"
            );
            return;
        }

        if (step.Kind == OperationStepKind.Rejoin && cluster.FindPod(step.Target) is { } pod && pod.Uid == step.Uid)
        {
            SimBreach.ThrowUnless(pod.Starts > 0, $"{pod.Name} has kept running, and must reload its log");
        }

        if (step.Kind == OperationStepKind.RestartInPlace)
        {
            SimBreach.ThrowUnless(!scenario.LacksMemory, $"{step.Target} can drop writes that no comparison finds");
            bool canAvoidRisk = scenario is { MeshIsChanging: true, LeavesOnTerminate: true, IsDaemonSet: false };
            SimBreach.ThrowUnless(!canAvoidRisk, $"{step.Target} can drop writes of a changing mesh");
        }
    }
}
