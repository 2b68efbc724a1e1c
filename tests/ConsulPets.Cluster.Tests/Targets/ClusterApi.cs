using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Prepares and observes a namespace of a cluster without the module, through the official k8s.Kubernetes client.
/// </summary>
/// <param name="client">The connection of an administrator.</param>
/// <param name="namespaceName">The namespace of all objects that are in one.</param>
public sealed partial class ClusterApi(k8s.Kubernetes client, string namespaceName)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The preferred version of PodDisruptionBudgets: policy/v1 since Kubernetes 1.21.</summary>
    public string PolicyVersion => Get("/apis/policy").At("preferredVersion.groupVersion").GetString()!;

    public JsonElement Get(string path) => Send(HttpMethod.Get, path);

    public JsonElement Get(string resource, string name) => Get($"{GetCollectionPath(resource)}/{name}");

    public JsonElement[] List(string resource) =>
        [.. Get(GetCollectionPath(resource)).GetProperty("items").EnumerateArray()];

    /// <summary>Reports all objects before it returns, and again after each change, until it is canceled.</summary>
    public async Task WatchAsync(
        string resource,
        Action<Dictionary<string, JsonElement>> report,
        CancellationToken cancellationToken
    )
    {
        // The API server ends each watch after some time.
        while (true)
        {
            JsonElement list = Get(GetCollectionPath(resource));
            Dictionary<string, JsonElement> items = list.At("items").EnumerateArray().ToDictionary(NameOf);
            report(items);
            string path =
                $"{GetCollectionPath(resource)}?watch=true&resourceVersion={list.At("metadata.resourceVersion")}";
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(client.BaseUri, path));
            if (client.Credentials is { } credentials)
            {
                await credentials.ProcessHttpRequestAsync(request, cancellationToken).ConfigureAwait(false);
            }
            using HttpResponseMessage response = await client
                .HttpClient.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
            response.EnsureSuccessStatusCode();
            Stream stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
            {
                JsonElement change = JsonElement.Parse(line);
                items[NameOf(change.At("object"))] = change.At("object");
                if (change.At("type").GetString() == "DELETED")
                {
                    items.Remove(NameOf(change.At("object")));
                }

                report(items);
            }
        }
    }

    public string[] Names(params string[] resources) => [.. resources.SelectMany(List).Select(NameOf)];

    /// <summary>The unique IDs of the Pods, by name.</summary>
    public Dictionary<string, string> PodUids() =>
        List("pods").ToDictionary(NameOf, static pod => pod.At("metadata.uid").GetString()!);

    /// <summary>
    /// Creates the objects of a manifest. A binding must follow its role, and is in effect when the method returns.
    /// </summary>
    public void Create(string yaml)
    {
        foreach (JsonObject json in ParseDocuments(yaml))
        {
            Send(HttpMethod.Post, GetCollectionPath(ResourceOf(json)), json.ToJsonString(), "application/json");
            if (ResourceOf(json) is "rolebindings" or "clusterrolebindings")
            {
                WaitForBinding(json);
            }
        }
    }

    /// <summary>Applies a manifest on the server's side.</summary>
    public void Apply(string yaml, string manager)
    {
        foreach (JsonObject json in ParseDocuments(yaml))
        {
            string path = $"{GetCollectionPath(ResourceOf(json))}/{json["metadata"]!["name"]}?fieldManager={manager}";
            Send(HttpMethod.Patch, path, json.ToJsonString(), "application/apply-patch+yaml");
        }
    }

    /// <summary>Returns the answer to a dry run that creates a Pod without any settings.</summary>
    public string DryRunPod()
    {
        const string Pod =
            """{ "metadata": { "name": "trial" }, "spec": { "containers": [{ "name": "trial", "image": "busybox" }] } }""";
        return DryRunCreate("pods", Pod);
    }

    /// <summary>Returns the answer to a dry run that creates an object.</summary>
    public string DryRunCreate(string resource, string json) =>
        SendUnchecked(HttpMethod.Post, $"{GetCollectionPath(resource)}?dryRun=All", json, "application/json").Text;

    /// <summary>Returns whether the access rules already let a service account list Pods.</summary>
    public bool CanListPods(string account)
    {
        string review = $$"""
            { "spec": { "user": "system:serviceaccount:{{namespaceName}}:{{account}}",
              "resourceAttributes": { "namespace": "{{namespaceName}}", "verb": "list", "resource": "pods" } } }
            """;
        const string Path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        return Send(HttpMethod.Post, Path, review, "application/json").At("status.allowed").GetBoolean();
    }

    /// <summary>Creates a service account and returns a token of it.</summary>
    public string CreateAccount(string name)
    {
        Create($"apiVersion: v1\nkind: ServiceAccount\nmetadata: {{ name: {name} }}");
        return CreateToken(name, $"{name}-token");
    }

    /// <summary>Creates a token of a service account. It is valid as long as its Secret exists.</summary>
    public string CreateToken(string account, string secret)
    {
        Create(
            $$"""
            apiVersion: v1
            kind: Secret
            metadata:
              name: {{secret}}
              annotations: { kubernetes.io/service-account.name: {{account}} }
            type: kubernetes.io/service-account-token
            """
        );
        JsonElement token = default;
        Wait.Until(
            () =>
                Get("secrets", secret).TryGetProperty("data", out JsonElement data)
                && data.TryGetProperty("token", out token),
            $"Kubernetes does not create the token of {account}"
        );
        return Encoding.UTF8.GetString(token.GetBytesFromBase64());
    }

    /// <summary>Changes an object by a strategic merge patch.</summary>
    public void Patch(string resource, string name, string patch) =>
        Send(
            HttpMethod.Patch,
            $"{GetCollectionPath(resource)}/{name}",
            patch,
            "application/strategic-merge-patch+json"
        );

    public void Delete(string resource, string name) =>
        Send(HttpMethod.Delete, $"{GetCollectionPath(resource)}/{name}");

    /// <summary>Deletes Pods without a grace period, as if their nodes had failed.</summary>
    public void KillPods(params string[] pods) =>
        Array.ForEach(pods, pod => Send(HttpMethod.Delete, $"{GetCollectionPath("pods")}/{pod}?gracePeriodSeconds=0"));

    /// <summary>Runs a command in the consul container of a Pod, and returns what it prints.</summary>
    public string Run(string pod, params string[] command)
    {
        using var timeoutSource = new CancellationTokenSource(CommandTimeout);
        string output = string.Empty;
        string errors = string.Empty;
        int code = client
            .NamespacedPodExecAsync(
                pod,
                namespaceName,
                "consul",
                command,
                tty: false,
                async (input, standardOutput, standardError) =>
                {
                    Task<string> text = new StreamReader(standardOutput).ReadToEndAsync(timeoutSource.Token);
                    errors = await new StreamReader(standardError).ReadToEndAsync(timeoutSource.Token);
                    output = await text;
                },
                timeoutSource.Token
            )
            .GetAwaiter()
            .GetResult();
        return code == 0
            ? output.Trim()
            : throw new InvalidOperationException($"{string.Join(' ', command)} in {pod} ended with {code}: {errors}");
    }

    /// <summary>Returns the log of a Pod, or an empty text if there is none yet.</summary>
    public string Log(string pod) =>
        SendUnchecked(HttpMethod.Get, $"{GetCollectionPath("pods")}/{pod}/log") is { Code: 200, Text: var text }
            ? text
            : string.Empty;

    /// <summary>Stops a node of the sandbox with all its Pods, as if its power failed.</summary>
    public void StopNode(string node) => PostToSandbox($"nodes/{node}/stop");

    public void StartNode(string node) => PostToSandbox($"nodes/{node}/start");

    /// <summary>
    /// Disconnects Pods of the sandbox from all others. Requests through the API server still reach them.
    /// </summary>
    public void DisconnectPods(params string[] pods) =>
        Array.ForEach(pods, pod => PostToSandbox($"pods/{namespaceName}/{pod}/disconnect"));

    public void ConnectPods(params string[] pods) =>
        Array.ForEach(pods, pod => PostToSandbox($"pods/{namespaceName}/{pod}/connect"));

    /// <summary>Kills the container of a Pod of the sandbox. Kubernetes restarts it in the same Pod.</summary>
    public void KillContainer(string pod) => PostToSandbox($"pods/{namespaceName}/{pod}/kill");

    /// <summary>Adds a fault of the sandbox's API server.</summary>
    public void AddFault(string fault) => PostToSandbox("faults", fault);

    public void RemoveFaults() => Send(HttpMethod.Delete, "/sandbox/faults");

    /// <summary>The IDs of the faults that did not happen yet.</summary>
    public string[] PendingFaults() =>
        [
            .. Get("/sandbox/faults")
                .GetProperty("faults")
                .EnumerateArray()
                .Where(static fault => fault.GetProperty("hits").GetInt32() == 0)
                .Select(static fault => fault.ToString()),
        ];

    public static string NameOf(JsonElement item) => item.At("metadata.name").GetString()!;

    private static IEnumerable<JsonObject> ParseDocuments(string yaml) =>
        KubernetesYaml
            .LoadAllFromString(yaml)
            .Select(static document => JsonNode.Parse(KubernetesJson.Serialize(document))!.AsObject());

    private static string ResourceOf(JsonObject json) => $"{json["kind"]!.GetValue<string>().ToLowerInvariant()}s";

    private void PostToSandbox(string path, string body = "{}") =>
        Send(HttpMethod.Post, $"/sandbox/{path}", body, "application/json");

    private string GetCollectionPath(string resource)
    {
        string group = resource switch
        {
            "statefulsets" or "daemonsets" or "controllerrevisions" => "/apis/apps/v1",
            "customresourcedefinitions" => "/apis/apiextensions.k8s.io/v1",
            "mutatingwebhookconfigurations" => "/apis/admissionregistration.k8s.io/v1",
            "leases" => "/apis/coordination.k8s.io/v1",
            "roles" or "rolebindings" or "clusterroles" or "clusterrolebindings" =>
                "/apis/rbac.authorization.k8s.io/v1",
            "poddisruptionbudgets" => $"/apis/{PolicyVersion}",

            // Both kinds became stable in Kubernetes 1.21.
            "cronjobs" or "jobs" => $"/apis/{PolicyVersion.Replace("policy", "batch", StringComparison.Ordinal)}",
            _ => "/api/v1",
        };
        bool isClusterWide =
            resource
            is "namespaces"
                or "nodes"
                or "customresourcedefinitions"
                or "persistentvolumes"
                or "clusterroles"
                or "clusterrolebindings"
                or "mutatingwebhookconfigurations";
        return isClusterWide ? $"{group}/{resource}" : $"{group}/namespaces/{namespaceName}/{resource}";
    }

    private JsonElement Send(HttpMethod method, string path, string? body = null, string? contentType = null)
    {
        (int code, string text) = SendUnchecked(method, path, body, contentType);
        return code < 300
            ? JsonDocument.Parse(text).RootElement
            : throw new InvalidOperationException($"{method} {path}: {code} {text}");
    }

    private (int Code, string Text) SendUnchecked(
        HttpMethod method,
        string path,
        string? body = null,
        string? contentType = null,
        string? consulToken = null,
        CancellationToken cancellationToken = default
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(client.BaseUri, path));
        if (consulToken is not null)
        {
            request.Headers.Add("X-Consul-Token", consulToken);
        }

        if (body is not null)
        {
            request.Content = new StringContent(body, new MediaTypeHeaderValue(contentType!));
        }

        client.Credentials?.ProcessHttpRequestAsync(request, CancellationToken.None).GetAwaiter().GetResult();
        using HttpResponseMessage response = client.HttpClient.Send(request, cancellationToken);
        using var reader = new StreamReader(response.Content.ReadAsStream(cancellationToken));
        return ((int)response.StatusCode, reader.ReadToEnd());
    }
}
