using static System.FormattableString;

namespace ConsulPets.Quorum;

/// <summary>Explains a failed repair by the end of a survivor.</summary>
internal static class SurvivorEnd
{
    /// <summary>
    /// Returns how a server has ended since an earlier observation, as a sentence. Null if it still runs, or if the
    /// repair has stopped it.
    /// </summary>
    /// <param name="now">Null if the Pod does not exist anymore.</param>
    public static string? Describe(ObservedPod before, ObservedPod? now, bool wasAskedToStop)
    {
        if (now is null || now.Uid != before.Uid)
        {
            return $"The Pod of the survivor {before.Name} was deleted during the repair.";
        }

        if (now.Running && now.Restarts == before.Restarts)
        {
            return null;
        }

        return now.Containers.FirstOrDefault(container => container.Name == now.Container)?.End switch
        {
            { IsOutOfMemory: true } =>
                $"The survivor {now.Name} ran out of memory during the repair, and was killed (OOMKilled).",
            { Code: var code } when !wasAskedToStop => Invariant(
                $"The survivor {now.Name} stopped during the repair, with exit code {code}."
            ),
            _ => null,
        };
    }
}
