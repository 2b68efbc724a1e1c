using ConsulPets.Diagnostics;

namespace ConsulPets.Quorum;

/// <summary>What the diagnosis says about the faults that a repair does not remove.</summary>
internal static class RepairCauses
{
    /// <summary>Returns the servers whose last run has logged errors, and nothing about a recovery file.</summary>
    public static string[] FindServersWithOtherFault(Clues clues)
    {
        return clues.Set.FindPods(pod => !pod.Running && ShowsOtherFault(clues.GetLog(pod))).GetNames();

        static bool ShowsOtherFault(LogTail log) =>
            log.Lines.Any(static line => line.Level == ConsulLogLevel.Error)
            && log.Count("peers.json") == 0
            && log.Count("recovery failed") == 0;
    }

    /// <summary>Returns whether a repair connects servers that should have found each other by themselves.</summary>
    public static bool BypassesJoin(PetSetObservation set) =>
        Remedies.SuggestReconnect(new Clues(set, new Evidence())) is not null;

    /// <summary>Returns the note that a repair which connects the servers by address leaves the cause.</summary>
    public static string DescribeRemainingCause(Clues clues)
    {
        string cause = StartCauses.FindJoinProblem(clues) is { } problem
            ? $"{problem.Detail} {problem.Remedy}"
            : "That cause is not known.";
        string note =
            "The repair connects the servers by address, and does not remove the cause that kept them apart. "
            + $"{cause} To test whether new Pods find each other";
        return Advice.Run(note, $"Test-ConsulPetSet {clues.Workload.Name} -ColdStart").Format(clues.Workload.Scope);
    }
}
