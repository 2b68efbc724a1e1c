using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Reads and writes the state of Pods. Conditions work in the same way for all kinds.</summary>
internal static class PodState
{
    public static string Phase(JsonObject pod) => pod.Text("status", "phase") ?? "Pending";

    public static string? Node(JsonObject pod) => pod.Text("spec", "nodeName") is { Length: > 0 } node ? node : null;

    public static bool HasFinished(JsonObject pod) => Phase(pod) is "Succeeded" or "Failed";

    public static JsonObject? Condition(JsonObject json, string type) =>
        json.Items("status", "conditions").FirstOrDefault(item => item.Text("type") == type);

    public static bool IsReady(JsonObject json) => Condition(json, "Ready").Text("status") == "True";

    /// <summary>
    /// Returns how long a ready Pod must stay ready until it counts as available, or null if it is not ready.
    /// </summary>
    public static TimeSpan? UntilAvailable(JsonObject pod, JsonObject workload, DateTimeOffset now)
    {
        if (Phase(pod) != "Running" || !IsReady(pod))
        {
            return null;
        }

        DateTimeOffset readySince = Time(Condition(pod, "Ready").Text("lastTransitionTime")) ?? now;
        TimeSpan minReadyTime = TimeSpan.FromSeconds(workload.Number("spec", "minReadySeconds") ?? 0);
        TimeSpan remainingTime = readySince + minReadyTime - now;
        return remainingTime > TimeSpan.Zero ? remainingTime : TimeSpan.Zero;
    }

    public static DateTimeOffset? Time(string? text) =>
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
        if (Condition(json, type) is not { } condition)
        {
            condition = new JsonObject { ["type"] = type };
            JsonObject status = json.Make("status");
            status["conditions"] = new JsonArray([
                .. status.Items("conditions").Select(static otherCondition => otherCondition.DeepClone()),
                condition,
            ]);
        }

        if (condition.Text("status") != value)
        {
            condition["status"] = value;
            condition["lastTransitionTime"] = JsonText.Timestamp(now);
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
