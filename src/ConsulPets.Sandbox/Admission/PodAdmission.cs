using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Admission;

/// <summary>
/// Adds to new Pods what the admission plugins of Kubernetes add: tolerations, the service account, and its token.
/// </summary>
internal static class PodAdmission
{
    private const string TokenFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const string TokenVolumePrefix = "kube-api-access-";

    public static void Admit(ObjectStore store, JsonObject pod)
    {
        JsonObject spec = pod.GetOrAddObject("spec");
        foreach (
            string taint in (ReadOnlySpan<string>)["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"]
        )
        {
            if (!spec.GetObjects("tolerations").Any(toleration => Tolerates(toleration, taint)))
            {
                Append(
                    spec,
                    "tolerations",
                    new JsonObject
                    {
                        ["key"] = taint,
                        ["operator"] = "Exists",
                        ["effect"] = "NoExecute",
                        ["tolerationSeconds"] = 300,
                    }
                );
            }
        }

        string namespaceName = pod.GetString("metadata", "namespace") ?? string.Empty;
        string name = spec.GetString("serviceAccountName") ?? "default";
        JsonObject? account = store.Get(ResourceKinds.ServiceAccounts.Key(namespaceName, name))?.Json;

        // In a new namespace, the default account can still be missing. The sandbox does not wait for it.
        if (account is null && name != "default")
        {
            string reason =
                $"error looking up service account {namespaceName}/{name}: serviceaccount \"{name}\" not found";
            throw ApiException.Forbidden(ResourceKinds.Pods, pod.GetString("metadata", "name") ?? string.Empty, reason);
        }

        spec["serviceAccountName"] = name;
        spec["serviceAccount"] = name;
        bool accountMountsToken = account.GetBoolean("automountServiceAccountToken") ?? true;
        bool shouldMountToken = spec.GetBoolean("automountServiceAccountToken") ?? accountMountsToken;
        if (shouldMountToken)
        {
            MountToken(spec);
        }
    }

    private static bool Tolerates(JsonObject toleration, string taint)
    {
        string? key = toleration.GetString("key");
        bool matchesKey = string.IsNullOrEmpty(key) || key == taint;
        return matchesKey && toleration.GetString("effect") is null or "" or "NoExecute";
    }

    private static void MountToken(JsonObject spec)
    {
        JsonObject[] containersWithoutToken =
        [
            .. spec.GetObjects("initContainers")
                .Concat(spec.GetObjects("containers"))
                .Where(static container =>
                    container
                        .GetObjects("volumeMounts")
                        .All(static mount => mount.GetString("mountPath") != TokenFolder)
                ),
        ];
        if (containersWithoutToken.Length == 0)
        {
            return;
        }

        string volumeName = TokenVolumePrefix + ObjectRegistry.RandomSuffix();
        foreach (JsonObject container in containersWithoutToken)
        {
            Append(
                container,
                "volumeMounts",
                new JsonObject
                {
                    ["name"] = volumeName,
                    ["readOnly"] = true,
                    ["mountPath"] = TokenFolder,
                }
            );
        }

        const string NamespaceField = """{ "apiVersion": "v1", "fieldPath": "metadata.namespace" }""";
        JsonNode sources = JsonNode.Parse(
            $$"""
            [
              { "serviceAccountToken": { "expirationSeconds": 3607, "path": "token" } },
              { "configMap": { "name": "kube-root-ca.crt", "items": [{ "key": "ca.crt", "path": "ca.crt" }] } },
              { "downwardAPI": { "items": [{ "path": "namespace", "fieldRef": {{NamespaceField}} }] } }
            ]
            """
        )!;
        Append(
            spec,
            "volumes",
            new JsonObject
            {
                ["name"] = volumeName,
                ["projected"] = new JsonObject { ["defaultMode"] = 420, ["sources"] = sources },
            }
        );
    }

    private static void Append(JsonObject json, string listName, JsonObject item)
    {
        json[listName] ??= new JsonArray();
        json[listName]!.AsArray().Add(item);
    }
}
