using System.Text.Json.Nodes;
using static System.FormattableString;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Changes a helper Pod after each rejection, until it meets the rules of its namespace. It sends no request.
/// </summary>
/// <param name="pod">
/// A Pod or a Pod template. All its containers have the same resources, and run one after another.
/// </param>
internal sealed class PodAdjuster(JsonObject pod)
{
    private const int MaxChanges = 8;
    private const decimal Mi = 1024 * 1024;

    // With less, Consul and rclone do not start, or take minutes.
    private static readonly Dictionary<string, decimal> Minimums = new(StringComparer.Ordinal)
    {
        ["limits.cpu"] = 0.1m,
        ["limits.memory"] = 128 * Mi,
        ["requests.cpu"] = 0.01m,
        ["requests.memory"] = 32 * Mi,
    };

    // The resources whose request a quota has lowered. A ratio must then lower the limit, instead of raising the
    // request again.
    private readonly HashSet<string> cappedResources = [];
    private int changeCount;

    private JsonNode? Resources => pod["spec"]!["containers"]![0]!["resources"];

    /// <returns>False if no change can help. The Pod then stays as it is.</returns>
    public bool TryChange(AdmissionRejection rejection)
    {
        changeCount++;
        if (changeCount > MaxChanges)
        {
            return false;
        }

        if (rejection.IsByPolicy)
        {
            return Sidecars.AllowInjection(pod);
        }

        JsonNode previousResources = Resources ?? new JsonObject();
        JsonNode resources = previousResources.DeepClone();
        foreach (LimitRule rule in rejection.Limits)
        {
            if (!TryApplyLimitRule(resources, rule))
            {
                return false;
            }
        }

        foreach (QuotaExcess excess in rejection.Quota)
        {
            if (!TryFitQuota(resources, excess))
            {
                return false;
            }
        }

        SetResources(resources);
        return !JsonNode.DeepEquals(previousResources, resources);
    }

    /// <summary>Sets the resources of all containers.</summary>
    public void SetResources(JsonNode resources)
    {
        foreach (
            JsonObject container in pod.ObjectsAt("spec.initContainers[]").Concat(pod.ObjectsAt("spec.containers[]"))
        )
        {
            container["resources"] = resources.DeepClone();
        }
    }

    private bool TryApplyLimitRule(JsonNode resources, LimitRule rule)
    {
        decimal? request = FindAmount(resources, "requests", rule.Resource);
        decimal? limit = FindAmount(resources, "limits", rule.Resource);
        switch (rule.Kind)
        {
            case "minimum":
                SetAmount(resources, "requests", rule.Resource, Math.Max(request ?? 0, rule.Value));
                return !cappedResources.Contains(rule.Resource);
            case "maximum":
                decimal otherContainersLimit = limit is null ? 0 : Math.Max(0, rule.Actual - limit.Value);
                decimal maxLimit = rule.Value - otherContainersLimit;
                SetAmount(resources, "limits", rule.Resource, Math.Min(limit ?? maxLimit, maxLimit));
                return maxLimit > 0;
            case "ratio" when limit is null || cappedResources.Contains(rule.Resource):
                SetAmount(resources, "limits", rule.Resource, (request ?? 0) * rule.Value);
                return request is not null;
            default:
                decimal unit = GetUnit(rule.Resource);
                decimal minRequest = Math.Ceiling(limit!.Value / rule.Value / unit) * unit;
                SetAmount(resources, "requests", rule.Resource, Math.Max(request ?? 0, minRequest));
                return true;
        }
    }

    private bool TryFitQuota(JsonNode resources, QuotaExcess excess)
    {
        (string field, string resource) = QuotaExcess.ParseName(excess.Name);

        // Without a value, a LimitRange has added its default. A value that this rejection has lowered already can be
        // low enough.
        decimal requestedAmount = FindAmount(Resources, field, resource) ?? excess.Requested;
        decimal availableAmount =
            Math.Floor((requestedAmount - excess.Shortfall) / GetUnit(resource)) * GetUnit(resource);
        if (
            !Minimums.TryGetValue($"{field}.{resource}", out decimal minimum)
            || availableAmount < Math.Min(minimum, requestedAmount)
        )
        {
            return false;
        }

        if (field == "requests")
        {
            cappedResources.Add(resource);
        }

        SetAmount(
            resources,
            field,
            resource,
            Math.Min(availableAmount, FindAmount(resources, field, resource) ?? availableAmount)
        );
        return true;
    }

    private static decimal? FindAmount(JsonNode? resources, string field, string resource) =>
        Quantity.Parse(resources?[field]?[resource]?.ToString());

    // A request is never above its limit, so the other value follows.
    private static void SetAmount(JsonNode resources, string field, string resource, decimal value)
    {
        Write(field);
        decimal? request = FindAmount(resources, "requests", resource);
        decimal? limit = FindAmount(resources, "limits", resource);
        if (request is not null && limit is not null && request.Value > limit.Value)
        {
            Write(field == "limits" ? "requests" : "limits");
        }

        void Write(string targetField)
        {
            JsonNode amounts = resources[targetField] ??= new JsonObject();
            amounts[resource] = FormatQuantity(resource, value);
        }
    }

    private static string FormatQuantity(string resource, decimal value)
    {
        if (resource == "cpu")
        {
            return Invariant($"{Math.Floor(value * 1000):0}m");
        }

        return value % Mi == 0 ? Invariant($"{value / Mi:0}Mi") : Invariant($"{Math.Floor(value):0}");
    }

    private static decimal GetUnit(string resource) => resource == "cpu" ? 0.001m : Mi;
}
