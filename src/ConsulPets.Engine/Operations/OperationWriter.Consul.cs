using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

// The steps that change Autopilot's configuration or a server's membership.
internal sealed partial class OperationWriter
{
    private async Task<bool> ConfigureAutopilotAsync(
        OperationStep step,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        ConsulClient agent = cluster.Agent(set);
        AutopilotConfiguration settings = await agent.ReadAutopilotConfigurationAsync(stale: false, cancellationToken);
        settings = step.Kind switch
        {
            OperationStepKind.SetMinQuorum => settings with { MinQuorum = step.Number!.Value },
            OperationStepKind.SetUpgradeMigration => settings with { DisableUpgradeMigration = step.Number == 0 },
            _ => settings with { CleanupDeadServers = step.Kind == OperationStepKind.ResumeCleanup },
        };
        return await new AnyServerWriter(cluster, set).WriteAsync(server =>
            server.SetAutopilotConfigurationAsync(settings, cancellationToken)
        );
    }

    private async Task RejoinAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.Agent(set.Workload, GetTargetPod(step, set)).LeaveAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            string message = $"Cannot {step.Description}: {step.Reason}. {exception.Message}";
            throw new ConsulPetsException(exception.ErrorId, message, exception.Advice, step.Target, exception);
        }
    }

    // Joins through the members that can list the server as leaving. So the server learns their message, and announces
    // itself with a newer one.
    private async Task<bool> JoinGossipAsync(
        string serverName,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        ObservedConsul consul = set.Consul!;
        ObservedMember[] members =
        [
            .. consul.Members.Where(member => member.Name != serverName && IsLeaderOrRespondingServer(member)),
        ];
        ObservedPod? server = set.Pods.FirstOrDefault(pod => pod.Name == serverName);
        if (server is null || members.Length == 0)
        {
            return false;
        }

        foreach (ObservedMember member in members)
        {
            await cluster.Agent(set.Workload, server).JoinAsync(member.GossipAddress, cancellationToken);
        }

        return true;

        bool IsLeaderOrRespondingServer(ObservedMember member) =>
            member.NodeId == consul.Leader?.Id || new ServerMatcher(set).FindPod(member)?.Name == consul.AnsweredBy;
    }
}
