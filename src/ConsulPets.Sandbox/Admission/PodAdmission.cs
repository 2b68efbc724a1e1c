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
    private const string TokenVolume = "kube-api-access-";

    public static void Admit(ObjectStore store, JsonObject pod)
    {
        JsonObject spec = pod.Make("spec");
        foreach (
            string taint in (ReadOnlySpan<string>)["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"]
        )
        {
            if (!spec.Items("tolerations").Any(toleration => Covers(toleration, taint)))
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

        string namespaceName = pod.Text("metadata", "namespace") ?? string.Empty;
        string name = spec.Text("serviceAccountName") ?? "default";
        JsonObject? account = store.Get(ResourceKinds.ServiceAccounts.Key(namespaceName, name))?.Json;

        // In a new namespace, the default account can still be missing. The sandbox does not wait for it.
        if (account is null && name != "default")
        {
            string why =
                $"error looking up service account {namespaceName}/{name}: serviceaccount \"{name}\" not found";
            throw ApiException.Forbidden(ResourceKinds.Pods, pod.Text("metadata", "name") ?? string.Empty, why);
        }

        spec["serviceAccountName"] = name;
        spec["serviceAccount"] = name;
        if (spec.Truth("automountServiceAccountToken") ?? account.Truth("automountServiceAccountToken") ?? true)
        {
            MountToken(spec);
        }
    }

    private static bool Covers(JsonObject toleration, string taint) =>
        (toleration.Text("key") is null or "" || toleration.Text("key") == taint)
        && toleration.Text("effect") is null or "" or "NoExecute";

    private static void MountToken(JsonObject spec)
    {
        JsonObject[] containers =
        [
            .. spec.Items("initContainers")
                .Concat(spec.Items("containers"))
                .Where(static container =>
                    container.Items("volumeMounts").All(static mount => mount.Text("mountPath") != TokenFolder)
                ),
        ];
        if (containers.Length == 0)
        {
            return;
        }

        string volume = TokenVolume + ObjectRegistry.RandomSuffix();
        foreach (JsonObject container in containers)
        {
            Append(
                container,
                "volumeMounts",
                new JsonObject
                {
                    ["name"] = volume,
                    ["readOnly"] = true,
                    ["mountPath"] = TokenFolder,
                }
            );
        }

        JsonNode sources = JsonNode.Parse(
            """
            [
              { "serviceAccountToken": { "expirationSeconds": 3607, "path": "token" } },
              { "configMap": { "name": "kube-root-ca.crt", "items": [{ "key": "ca.crt", "path": "ca.crt" }] } },
              { "downwardAPI": { "items": [{ "path": "namespace", "fieldRef": { "apiVersion": "v1", "fieldPath": "metadata.namespace" } }] } }
            ]
            """
        )!;
        Append(
            spec,
            "volumes",
            new JsonObject
            {
                ["name"] = volume,
                ["projected"] = new JsonObject { ["defaultMode"] = 420, ["sources"] = sources },
            }
        );
    }

    private static void Append(JsonObject json, string list, JsonObject item)
    {
        json[list] ??= new JsonArray();
        json[list]!.AsArray().Add(item);
    }
}
