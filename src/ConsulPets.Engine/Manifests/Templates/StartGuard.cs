using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Puts <c>start-guard.sh</c> in front of Consul. An annotation holds the script, and the downward API mounts it as
/// <c>consul</c> in the first folder of the image's PATH. That changes no field that another tool owns, and keeps the
/// image's entry point. The script has neither <c>${</c> nor <c>$$</c>, because Flux can substitute them.
/// </summary>
internal static class StartGuard
{
    private const string Volume = "start-guard";
    private const string File = "consul";
    private const int ReadAndExecute = 365; // 0555

    // The SHA-256 of the script in each earlier release. Add a line when you change start-guard.sh.
    private static readonly string[] EarlierScriptHashes =
    [
        "D89BB5CBBFBA1EB3EFA8C61FD86465BED98AAA710014E1B5E1A4B4C977B20385", // 0.7.0
        "CFBA5A8A071347DCB19969790373C26ED1A66CC88798910D5D3F3E3735C47921", // 0.7.1
        "D33094F550D21DE6614C436DF22F5A10D7C9D1685B3D783B26CEBA8D68B3EE01", // 0.7.1, with a comment for ShellCheck
        "BE0538D9E41B8BA148E214EEADB6EED4BE55E42D1B8F77ED00A80D7ABB6D99D3", // 0.8.0 to 0.9.1
        "0CB3A8549248889D223D8911759A616DDF0F12C1325A466A8C67BB23AAC326E0", // 0.10.0
    ];

    private static readonly string Script = ReadCompactScript();

    /// <summary>
    /// Adds what a template lacks of the guard. A script that is there stays, so a new version of the module causes no
    /// drift.
    /// </summary>
    public static void AddTo(JsonObject template)
    {
        template["metadata"] ??= new JsonObject();
        template["metadata"]!["annotations"] ??= new JsonObject();
        JsonNode annotations = template["metadata"]!["annotations"]!;
        if (string.IsNullOrWhiteSpace((string?)annotations[ServerStart.Annotation]))
        {
            annotations[ServerStart.Annotation] = Script;
        }

        var field = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["fieldPath"] = $"metadata.annotations['{ServerStart.Annotation}']",
        };
        var files = new JsonObject
        {
            ["defaultMode"] = ReadAndExecute,
            ["items"] = new JsonArray(new JsonObject { ["path"] = File, ["fieldRef"] = field }),
        };
        var mount = new JsonObject
        {
            ["name"] = Volume,
            ["mountPath"] = $"/usr/local/sbin/{File}",
            ["subPath"] = File,
        };
        InsertGuardItem(template["spec"]!, "volumes", new() { ["name"] = Volume, ["downwardAPI"] = files });
        InsertGuardItem(PodTemplateEditor.GetParentObject(template, PodSetting.Image), "volumeMounts", mount);
    }

    /// <summary>
    /// Adds the guard, and replaces an edited script. The script of an earlier release stays, because another script
    /// needs new Pods.
    /// </summary>
    public static void Enforce(JsonObject template)
    {
        var annotations = template["metadata"]?["annotations"] as JsonObject;
        if (!IsReleasedScript((string?)annotations?[ServerStart.Annotation]))
        {
            annotations?.Remove(ServerStart.Annotation);
        }

        AddTo(template);
    }

    /// <summary>Returns whether a template has the unedited script of an earlier release.</summary>
    public static bool IsOutdated(JsonElement template) =>
        template.Annotations().GetValueOrDefault(ServerStart.Annotation) is { } script
        && script != Script
        && IsReleasedScript(script);

    /// <summary>
    /// Adds the script if a template has only its mount. An empty file would take the place of Consul.
    /// </summary>
    public static void RestoreMissingScript(JsonObject template)
    {
        if (IsMounted(template))
        {
            AddTo(template);
        }
    }

    /// <summary>Returns why the Pods of a template cannot start if it has the mount without the script.</summary>
    public static PlanRefusal? CheckScriptExists(ObservedWorkload workload, JsonElement template)
    {
        if (!IsMounted(JsonObject.Create(template)!))
        {
            return null;
        }

        string? script = template.Annotations().GetValueOrDefault(ServerStart.Annotation);
        if (!string.IsNullOrWhiteSpace(script))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.PodRejected,
            $"The Pod template mounts the start guard, but lacks the annotation '{ServerStart.Annotation}'. "
                + "New Pods run an empty file instead of Consul.",
            Advice
                .Run("To restore the annotation", new Suggestion.Update(UnhealthyFirst: true).ToCommand(workload.Name))
                .Format(workload.Scope)
        );
    }

    /// <returns>The script. Null if the template had no guard.</returns>
    public static string? RemoveFrom(JsonObject template)
    {
        JsonNode? script = null;
        if (template["metadata"]?["annotations"] is JsonObject annotations)
        {
            bool wasRemoved = annotations.Remove(ServerStart.Annotation, out script);
            if (wasRemoved && annotations.Count == 0)
            {
                template["metadata"]!.AsObject().Remove("annotations");
            }
        }

        RemoveGuardItem(template["spec"] as JsonObject ?? [], "volumes");
        RemoveGuardItem(PodTemplateEditor.GetParentObject(template, PodSetting.Image), "volumeMounts");
        return (string?)script;
    }

    /// <summary>
    /// Returns a live object without its guard if its manifest has none, because an update adds the guard outside of
    /// the manifest. If the two have the scripts of different releases, the object gets the script of the manifest.
    /// </summary>
    public static JsonElement AlignWithManifest(JsonObject manifest, JsonElement liveObject)
    {
        if (
            liveObject.TextOrNull("spec", "template", "metadata", "annotations", ServerStart.Annotation)
            is not { } script
        )
        {
            return liveObject;
        }

        JsonObject? annotations = manifest.ObjectsAt("spec.template.metadata.annotations").FirstOrDefault();
        JsonObject copy = JsonObject.Create(liveObject)!;
        JsonObject template = copy["spec"]!["template"]!.AsObject();
        if (
            annotations is null
            || !annotations.TryGetPropertyValue(ServerStart.Annotation, out JsonNode? desiredScript)
        )
        {
            RemoveFrom(template);
        }
        else if (IsReleasedScript(script) && IsReleasedScript($"{desiredScript}"))
        {
            template["metadata"]!["annotations"]![ServerStart.Annotation] = $"{desiredScript}";
        }

        return JsonSerializer.SerializeToElement(copy);
    }

    /// <summary>Returns a strategic merge patch for a set that comes from Git.</summary>
    public static JsonObject CreatePatch(ObservedWorkload workload, string container)
    {
        var template = new JsonObject
        {
            ["spec"] = new JsonObject { ["containers"] = new JsonArray(new JsonObject { ["name"] = container }) },
        };
        AddTo(template);
        return PodTemplateEditor.CreatePatch(workload, template);
    }

    // Log collectors such as Fluent Bit attach the annotations of a Pod to each of its log records.
    private static string ReadCompactScript()
    {
        string[] lines = ShellScript
            .Read("start-guard.sh")
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string shebang = lines[0];
        string commands = string.Join('\n', lines.Where(static line => !line.StartsWith('#')));
        return $"{shebang}\n{commands}\n";
    }

    private static bool IsReleasedScript(string? script)
    {
        string hash = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(script ?? string.Empty)));
        return EarlierScriptHashes.Contains(hash) || script == Script;
    }

    private static bool IsMounted(JsonObject template) =>
        template.ObjectsAt("spec.containers[].volumeMounts[]").Any(static mount => (string?)mount["name"] == Volume);

    // The item gets the same index in a new set as in a set that gets its guard and its Secrets later.
    private static void InsertGuardItem(JsonNode parent, string field, JsonObject item)
    {
        parent[field] ??= new JsonArray();
        JsonArray list = parent[field]!.AsArray();
        List<string?> names = [.. list.Select(static entry => (string?)entry!["name"])];
        if (!names.Contains(Volume))
        {
            list.Insert(names.Contains("tmp") ? names.IndexOf("tmp") + 1 : list.Count, item);
        }
    }

    private static void RemoveGuardItem(JsonObject parent, string field)
    {
        if (parent[field] is not JsonArray list)
        {
            return;
        }

        JsonNode? guardItem = list.FirstOrDefault(static item => (string?)item!["name"] == Volume);
        bool wasRemoved = list.Remove(guardItem);
        if (wasRemoved && list.Count == 0)
        {
            parent.Remove(field);
        }
    }
}
