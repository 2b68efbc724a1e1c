using static System.FormattableString;

namespace ConsulPets.Quorum;

/// <summary>Explains a failed repair if a surviving server has terminated.</summary>
internal static class SurvivorTermination
{
    /// <summary>
    /// Returns how a server has ended since an earlier observation, as a sentence. Null if it still runs, or if the
    /// repair has stopped it.
    /// </summary>
    /// <param name="currentPod">Null if the Pod does not exist anymore.</param>
    public static string? Describe(ObservedPod earlierPod, ObservedPod? currentPod, bool wasAskedToStop)
    {
        if (currentPod is null || currentPod.Uid != earlierPod.Uid)
        {
            return $"The Pod of the survivor {earlierPod.Name} was deleted during the repair.";
        }

        if (currentPod.Running && currentPod.Restarts == earlierPod.Restarts)
        {
            return null;
        }

        ContainerTermination? termination = currentPod
            .Containers.FirstOrDefault(container => container.Name == currentPod.Container)
            ?.End;
        return termination switch
        {
            { IsOutOfMemory: true } =>
                $"The survivor {currentPod.Name} ran out of memory during the repair, and was killed (OOMKilled).",
            { Code: var code } when !wasAskedToStop => Invariant(
                $"The survivor {currentPod.Name} stopped during the repair, with exit code {code}."
            ),
            _ => null,
        };
    }
}
