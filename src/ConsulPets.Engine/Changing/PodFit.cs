using System.Text.Json.Nodes;
using static System.FormattableString;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Changes a helper Pod after each rejection, until it meets the rules of its namespace. It sends no request.
/// </summary>
/// <param name="pod">
/// A Pod or a Pod template. All its containers have the same resources, and run one after another.
/// </param>
internal sealed class PodFit(JsonObject pod)
{
    private const int MostChanges = 8;
    private const decimal Mi = 1024 * 1024;

    // With less, Consul and rclone do not start, or take minutes.
    private static readonly Dictionary<string, decimal> Least = new(StringComparer.Ordinal)
    {
        ["limits.cpu"] = 0.1m,
        ["limits.memory"] = 128 * Mi,
        ["requests.cpu"] = 0.01m,
        ["requests.memory"] = 32 * Mi,
    };

    // The resources whose request a quota has lowered. A ratio must then lower the limit, instead of raising the
    // request again.
    private readonly HashSet<string> capped = [];
    private int changes;

    private JsonNode? Resources => pod["spec"]!["containers"]![0]!["resources"];

    /// <returns>False if no change can help. The Pod then stays as it is.</returns>
    public bool TryChange(AdmissionRejection rejection)
    {
        if (++changes > MostChanges)
        {
            return false;
        }

        if (rejection.IsByPolicy)
        {
            return Sidecars.Allow(pod);
        }

        JsonNode before = Resources ?? new JsonObject();
        JsonNode resources = before.DeepClone();
        if (
            !rejection.Limits.All(rule => Obey(resources, rule))
            || !rejection.Quota.All(excess => Lower(resources, excess))
        )
        {
            return false;
        }

        Use(resources);
        return !JsonNode.DeepEquals(before, resources);
    }

    /// <summary>Sets the resources of all containers.</summary>
    public void Use(JsonNode resources)
    {
        foreach (
            JsonObject container in pod.ObjectsAt("spec.initContainers[]").Concat(pod.ObjectsAt("spec.containers[]"))
        )
        {
            container["resources"] = resources.DeepClone();
        }
    }

    private bool Obey(JsonNode resources, LimitRule rule)
    {
        (decimal? request, decimal? limit) = (
            Get(resources, "requests", rule.Resource),
            Get(resources, "limits", rule.Resource)
        );
        switch (rule.Kind)
        {
            case "minimum":
                Set(resources, "requests", rule.Resource, Math.Max(request ?? 0, rule.Value));
                return !capped.Contains(rule.Resource);
            case "maximum":
                decimal allowed = rule.Value - Math.Max(0, rule.Actual - limit ?? 0);
                Set(resources, "limits", rule.Resource, Math.Min(limit ?? allowed, allowed));
                return allowed > 0;
            case "ratio" when limit is null || capped.Contains(rule.Resource):
                Set(resources, "limits", rule.Resource, request * rule.Value ?? 0);
                return request is not null;
            default:
                decimal unit = UnitOf(rule.Resource);
                Set(
                    resources,
                    "requests",
                    rule.Resource,
                    Math.Max(request ?? 0, Math.Ceiling(limit!.Value / rule.Value / unit) * unit)
                );
                return true;
        }
    }

    private bool Lower(JsonNode resources, QuotaExcess excess)
    {
        (string field, string resource) = QuotaExcess.PlaceOf(excess.Name);

        // Without a value, a LimitRange has added its default. A value that this rejection has lowered already can be
        // low enough.
        decimal asked = Get(Resources, field, resource) ?? excess.Requested;
        decimal room = Math.Floor((asked - excess.Missing) / UnitOf(resource)) * UnitOf(resource);
        if (!Least.TryGetValue($"{field}.{resource}", out decimal least) || room < Math.Min(least, asked))
        {
            return false;
        }

        if (field == "requests")
        {
            capped.Add(resource);
        }

        Set(resources, field, resource, Math.Min(room, Get(resources, field, resource) ?? room));
        return true;
    }

    private static decimal? Get(JsonNode? resources, string field, string resource) =>
        Quantity.Parse(resources?[field]?[resource]?.ToString());

    // A request is never above its limit, so the other value follows.
    private static void Set(JsonNode resources, string field, string resource, decimal value)
    {
        Write(field);
        if (Get(resources, "requests", resource) > Get(resources, "limits", resource))
        {
            Write(field == "limits" ? "requests" : "limits");
        }

        void Write(string place) =>
            (resources[place] ??= new JsonObject())[resource] =
                resource == "cpu" ? Invariant($"{Math.Floor(value * 1000):0}m")
                : value % Mi == 0 ? Invariant($"{value / Mi:0}Mi")
                : Invariant($"{Math.Floor(value):0}");
    }

    private static decimal UnitOf(string resource) => resource == "cpu" ? 0.001m : Mi;
}
