using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hazards;

/// <summary>Changes what the Services of a <see cref="HazardSet"/> select.</summary>
internal static class ServiceHazards
{
    public const string Serving = "consulpets.io/serving";
    public const string PodName = "statefulset.kubernetes.io/pod-name";

    /// <summary>Leaves the client Service as a killed update does.</summary>
    public static void NarrowService(this HazardSet set, string label = PodName, string value = "consul-1")
    {
        set.Select(label, value);
        set.Change("services", "consul-client", static service =>
            service["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/temporary-selector"] = "true" }
        );
        set.Change("pods", "consul-1", pod => pod["metadata"]!["labels"]![label] = value);
    }

    public static void Select(this HazardSet set, string label, string value, string service = "consul-client") =>
        set.Change("services", service, json => json["spec"]!["selector"]![label] = value);

    /// <summary>Gives the servers a label that their previous revision lacks.</summary>
    public static void AddLabel(this HazardSet set, string label, string value)
    {
        set.Change("statefulsets", "consul", workload => Labels(workload)[label] = value);
        set.Change("controllerrevisions", "consul-r1", revision => Labels(revision["data"]!).Remove(label));
        set.Change("controllerrevisions", "consul-r2", revision => Labels(revision["data"]!)[label] = value);
        foreach (string server in (string[])["consul-0", "consul-1", "consul-2"])
        {
            set.Change("pods", server, pod => pod["metadata"]!["labels"]![label] = value);
        }

        static JsonObject Labels(JsonNode owner) => owner["spec"]!["template"]!["metadata"]!["labels"]!.AsObject();
    }

    public static void Change(this HazardSet set, string plural, string name, Action<JsonObject> change) =>
        set.Set.Cluster.Change("default", plural, name, change);
}
