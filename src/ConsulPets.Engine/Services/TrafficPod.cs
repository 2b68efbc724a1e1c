using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>The command that tries connections, and the short-lived Pod for it. Neither gets a token.</summary>
internal static class TrafficPod
{
    public static List<string> CreateCommand(IEnumerable<TrafficTarget> targets, bool isForTemporaryPod = false)
    {
        string prologue = isForTemporaryPod ? "exec >> /dev/termination-log\nis_substitute=1\n" : string.Empty;
        IEnumerable<string> arguments = targets.SelectMany(static target => (string[])[target.Host, $"{target.Port}"]);
        return ["sh", "-c", prologue + ShellScript.ReadWithoutComments("traffic.sh"), "sh", .. arguments];
    }

    /// <param name="caller">
    /// The Pod whose namespace and DNS settings to use. Null for the namespace of the servers.
    /// </param>
    public static JsonObject Build(
        ObservedWorkload workload,
        JsonElement template,
        JsonElement? caller,
        IEnumerable<TrafficTarget> targets
    )
    {
        // An owner must be in the same namespace.
        JsonObject owner = caller is null
            ? HelperPod.CreateOwnerReference(workload)
            : HelperPod.CreateOwnerReference(KubernetesResource.Pods, caller.Value);
        JsonObject pod = HelperPod.BuildForCommand(
            ApplicationPod.CreateName(workload, "traffic"),
            caller?.Namespace() ?? workload.Namespace,
            owner,
            template,
            ConsulContainer.Find(template.GetProperty("spec")),
            CreateCommand(targets, isForTemporaryPod: true)
        );
        if (caller is not null)
        {
            AdaptToCaller(pod, caller.Value, workload);
        }

        return Sidecars.DisableInjection(pod);
    }

    /// <summary>Returns null if the output lacks the result for a target.</summary>
    public static Dictionary<TrafficTarget, TrafficResult>? ParseResults(
        string output,
        IReadOnlyList<TrafficTarget> targets
    )
    {
        var results = new Dictionary<TrafficTarget, TrafficResult>();
        for (int index = 0; index < targets.Count; index++)
        {
            string[] words = ApplicationPod.FindLine(output, index);
            if (words.Length < 2 || !Enum.TryParse(words[1], out TrafficOutcome outcome))
            {
                return null;
            }

            results[targets[index]] = new TrafficResult(outcome, words[2..]);
        }

        return results;
    }

    private static void AdaptToCaller(JsonObject pod, JsonElement caller, ObservedWorkload workload)
    {
        ApplicationPod.CopyDnsSettings(pod, caller.GetProperty("spec"));
        if (caller.Namespace() == workload.Namespace)
        {
            return;
        }

        JsonObject spec = pod["spec"]!.AsObject();
        spec.Remove("serviceAccountName");
        spec.Remove("priorityClassName");
        spec.Remove("imagePullSecrets");
        if (caller.Find("spec", "imagePullSecrets") is { } secrets)
        {
            spec["imagePullSecrets"] = JsonArray.Create(secrets);
        }
    }
}
