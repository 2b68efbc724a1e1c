using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>The values of <c>spec.updateStrategy</c> that pause a rollout, for a merge patch.</summary>
internal static class UpdateStrategy
{
    public static JsonObject Partition(int partition) =>
        new()
        {
            ["type"] = "RollingUpdate",
            ["rollingUpdate"] = new JsonObject { ["partition"] = partition },
        };

    public static JsonObject OnDelete() => new() { ["type"] = "OnDelete", ["rollingUpdate"] = null };
}
