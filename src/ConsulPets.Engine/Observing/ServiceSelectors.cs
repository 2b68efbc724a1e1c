using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>Separates the normal selector of a Service from its <see cref="TemporarySelector"/>.</summary>
internal static class ServiceSelectors
{
    /// <summary>Returns null if the Service has its normal selector.</summary>
    public static TemporarySelector? FindTemporary(JsonElement service)
    {
        if (!service.Annotations().TryGetValue(TemporarySelector.Annotation, out string? mark))
        {
            return null;
        }

        // Git can have taken over the Service since, and an export for Git selects the label permanently.
        string[] keys = ManagingTool.Identify(service) is null
            ? [TemporarySelector.PodNameLabel, ServiceLabel.Name]
            : [TemporarySelector.PodNameLabel];
        Dictionary<string, string> labels = service
            .Map("spec", "selector")
            .Where(label => keys.Contains(label.Key) || mark == $"{label.Key}={label.Value}")
            .ToDictionary();
        return labels.Count == 0 ? null : new(service.Name(), labels);
    }

    public static Dictionary<string, string> GetNormal(JsonElement service) =>
        WithNormalSelector(service).Map("spec", "selector");

    /// <summary>Returns the Service with its normal selector.</summary>
    public static JsonElement WithNormalSelector(JsonElement service)
    {
        if (FindTemporary(service) is not { } temporarySelector)
        {
            return service;
        }

        JsonObject restoredService = JsonObject.Create(service)!;
        foreach (string key in temporarySelector.Labels.Keys)
        {
            restoredService["spec"]!["selector"]!.AsObject().Remove(key);
        }

        return JsonSerializer.SerializeToElement(restoredService);
    }

    /// <summary>Returns whether a Service has an address of its own, and normally selects the servers.</summary>
    public static bool IsForClients(JsonElement service, ObservedWorkload workload)
    {
        Dictionary<string, string> selector = GetNormal(service);
        bool isHeadless = service.Text("spec", "clusterIP") == "None";
        return !isHeadless && selector.Count > 0 && selector.All(workload.TemplateLabels.Contains);
    }

    public static string GetClientServiceName(string setName) => $"{setName}-client";
}
