using System.Text.Json;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>Reads the conditions in the JSON of a Pod.</summary>
internal static class PodConditions
{
    public static bool HasReadyStatus(JsonElement pod, string status)
    {
        if (!pod.GetProperty("status").TryGetProperty("conditions", out JsonElement conditions))
        {
            return false;
        }

        return conditions
            .EnumerateArray()
            .Any(condition =>
                condition.GetProperty("type").GetString() == "Ready"
                && condition.GetProperty("status").GetString() == status
            );
    }
}
