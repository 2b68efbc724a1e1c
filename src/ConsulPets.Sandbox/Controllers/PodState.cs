using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Reads and writes the state of Pods. Conditions work in the same way for all kinds.</summary>
internal static class PodState
{
    public static string GetPhase(JsonObject pod) => pod.GetString("status", "phase") ?? "Pending";

    public static string? GetNodeName(JsonObject pod) =>
        pod.GetString("spec", "nodeName") is { Length: > 0 } node ? node : null;

    public static bool HasFinished(JsonObject pod) => GetPhase(pod) is "Succeeded" or "Failed";

    public static JsonObject? FindCondition(JsonObject json, string type) =>
        json.GetObjects("status", "conditions").FirstOrDefault(item => item.GetString("type") == type);

    public static bool IsReady(JsonObject json) => FindCondition(json, "Ready").GetString("status") == "True";

    /// <summary>
    /// Returns how long a ready Pod must stay ready until it counts as available, or null if it is not ready.
    /// </summary>
    public static TimeSpan? GetTimeUntilAvailable(JsonObject pod, JsonObject workload, DateTimeOffset now)
    {
        if (GetPhase(pod) != "Running" || !IsReady(pod))
        {
            return null;
        }

        DateTimeOffset readySince = ParseTime(FindCondition(pod, "Ready").GetString("lastTransitionTime")) ?? now;
        TimeSpan minReadyTime = TimeSpan.FromSeconds(workload.GetNumber("spec", "minReadySeconds") ?? 0);
        TimeSpan remainingTime = readySince + minReadyTime - now;
        return remainingTime > TimeSpan.Zero ? remainingTime : TimeSpan.Zero;
    }

    public static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time
        )
            ? time
            : null;

    /// <summary>Sets a condition. The transition time changes only with the status.</summary>
    public static void SetCondition(
        JsonObject json,
        string type,
        string value,
        DateTimeOffset now,
        string? reason = null,
        string? message = null
    )
    {
        if (FindCondition(json, type) is not { } condition)
        {
            condition = new JsonObject { ["type"] = type };
            JsonObject status = json.GetOrAddObject("status");
            status["conditions"] = new JsonArray([
                .. status.GetObjects("conditions").Select(static otherCondition => otherCondition.DeepClone()),
                condition,
            ]);
        }

        if (condition.GetString("status") != value)
        {
            condition["status"] = value;
            condition["lastTransitionTime"] = JsonText.FormatTimestamp(now);
        }

        foreach ((string field, string? text) in new[] { ("reason", reason), ("message", message) })
        {
            if (text is null)
            {
                condition.Remove(field);
            }
            else
            {
                condition[field] = text;
            }
        }
    }
}
