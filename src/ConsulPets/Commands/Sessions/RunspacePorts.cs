using System.Management.Automation.Runspaces;
using ConsulPets.Engine.Sessions;

namespace ConsulPets.Commands;

/// <summary>Ports and variables belong to the process, which outlives the runspace of a parallel loop.</summary>
internal static class RunspacePorts
{
    /// <summary>Closes the local ports of the current runspace when it ends. Call it on the pipeline thread.</summary>
    public static void CloseWithRunspace()
    {
        // A runspace needs the handler only once.
        Runspace.DefaultRunspace.StateChanged -= OnStateChanged;
        Runspace.DefaultRunspace.StateChanged += OnStateChanged;
    }

    private static void OnStateChanged(object? sender, RunspaceStateEventArgs change)
    {
        if (
            sender is Runspace runspace
            && change.RunspaceStateInfo.State is RunspaceState.Closed or RunspaceState.Broken
        )
        {
            PetSetSessions.ReleasePorts(runspace.InstanceId);
        }
    }
}
