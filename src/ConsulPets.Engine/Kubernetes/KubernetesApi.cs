using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>The requests to the Kubernetes API that the module uses.</summary>
internal sealed partial class KubernetesApi(KubernetesConnection connection)
{
    /// <summary>The field manager of server-side apply.</summary>
    public const string FieldManager = "consulpets";

    /// <summary>As in kubectl. Without -Deep, the check 'Components' reads only one page of Pods.</summary>
    public const int PageSize = 500;

    private const int ThrottledRetries = 3;
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public KubernetesConnection Connection { get; } = connection;

    /// <summary>Called before each request with its method and path, for example <c>GET api/v1/nodes</c>.</summary>
    public Action<string>? OnRequest { get; init; }

    /// <summary>
    /// Objects that another tool is about to write, by their paths. <see cref="FindAsync"/> returns them instead of the
    /// stored ones, so that the checks of a plan see the cluster as it will be.
    /// </summary>
    public IReadOnlyDictionary<string, JsonElement>? PlannedObjects { get; init; }

    /// <returns>The object; null if it does not exist.</returns>
    public async Task<JsonElement?> FindAsync(
        KubernetesResource resource,
        string? namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (PlannedObjects?.TryGetValue(resource.Path(namespaceName, name), out JsonElement plannedObject) is true)
        {
            return plannedObject;
        }

        var call = new KubernetesCall("get", resource, namespaceName, name);
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Get,
            resource.Path(namespaceName, name),
            null,
            cancellationToken
        );
        return response.StatusCode == HttpStatusCode.NotFound
            ? null
            : await ReadAsync(call, response, cancellationToken);
    }

    /// <summary>Returns an object. This needs only the permission to list its kind.</summary>
    /// <returns>Null if it does not exist.</returns>
    public async Task<JsonElement?> FindInListAsync(
        KubernetesResource resource,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    ) =>
        await ListAsync(resource, namespaceName, null, $"metadata.name={name}", cancellationToken) is [{ } item]
            ? item
            : null;

    public async Task<IReadOnlyList<JsonElement>> ListAsync(
        KubernetesResource resource,
        string? namespaceName,
        string? labelSelector,
        string? fieldSelector,
        CancellationToken cancellationToken,
        bool onlyMetadata = false,
        bool onlyFirstPage = false
    )
    {
        var items = new List<JsonElement>();
        await ForEachAsync(
            resource,
            namespaceName,
            labelSelector,
            fieldSelector,
            onlyMetadata,
            item => items.Add(item.Clone()),
            cancellationToken,
            onlyFirstPage
        );
        return items;
    }

    /// <summary>Returns the names of the objects whose metadata match. It reads no other part of them.</summary>
    public async Task<IReadOnlyList<string>> ListNamesAsync(
        KubernetesResource resource,
        string namespaceName,
        Func<JsonElement, bool> matches,
        CancellationToken cancellationToken
    )
    {
        var names = new List<string>();
        await ForEachAsync(resource, namespaceName, null, null, onlyMetadata: true, AddIfMatching, cancellationToken);
        return names;

        void AddIfMatching(JsonElement item)
        {
            if (matches(item))
            {
                names.Add(item.Name());
            }
        }
    }

    /// <summary>Reads a list with one object in memory at a time.</summary>
    /// <param name="onItem">Receives each object, which is valid only during the call.</param>
    public async Task ForEachAsync(
        KubernetesResource resource,
        string? namespaceName,
        string? labelSelector,
        string? fieldSelector,
        bool onlyMetadata,
        Action<JsonElement> onItem,
        CancellationToken cancellationToken,
        bool onlyFirstPage = false
    )
    {
        var call = new KubernetesCall("list", resource, namespaceName, null);
        string continueToken = string.Empty;
        do
        {
            string path =
                resource.Path(namespaceName)
                + BuildQuery(
                    ("labelSelector", labelSelector),
                    ("fieldSelector", fieldSelector),
                    ("limit", PageSize.ToString(System.Globalization.CultureInfo.InvariantCulture)),
                    ("continue", continueToken)
                );
            using HttpResponseMessage response = await SendAsync(
                HttpMethod.Get,
                path,
                null,
                cancellationToken,
                onlyMetadata: onlyMetadata
            );
            var page = new ListPage(onItem);
            await ReadAsync(call, response, page.ReadAsync, cancellationToken);
            if (!page.HasItems)
            {
                throw KubernetesErrors.Unreachable(Connection, "the response is not a list of a Kubernetes API server");
            }

            continueToken = page.ContinueToken;
        } while (continueToken.Length > 0 && !onlyFirstPage);
    }

    /// <summary>Watches a kind until the server ends the watch. The first events are the existing objects.</summary>
    /// <returns>The events ADDED, MODIFIED, and DELETED with their objects.</returns>
    public async IAsyncEnumerable<(string Type, JsonElement Object)> WatchAsync(
        KubernetesResource resource,
        string namespaceName,
        string? labelSelector,
        string? fieldSelector,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var call = new KubernetesCall("watch", resource, namespaceName, null);
        string path =
            resource.Path(namespaceName)
            + BuildQuery(
                ("watch", "true"),
                ("resourceVersion", "0"),
                ("labelSelector", labelSelector),
                ("fieldSelector", fieldSelector),
                ("timeoutSeconds", "300")
            );
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, cancellationToken);
        if (!response.IsSuccessStatusCode)
        {
            await ReadAsync(call, response, cancellationToken);
        }

        using Stream stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            using var document = JsonDocument.Parse(line, JsonObjects.Deep);
            string type = document.RootElement.Text("type");
            if (type is "ADDED" or "MODIFIED" or "DELETED")
            {
                yield return (type, document.RootElement.GetProperty("object").Clone());
            }
            else if (type == "ERROR")
            {
                yield break; // 410 Gone: the caller must read again and start a new watch.
            }
        }
    }

    /// <summary>Applies the fields of a manifest (server-side apply).</summary>
    /// <param name="force">Whether to take over fields of other managers.</param>
    public async Task<JsonElement> ApplyAsync(
        KubernetesResource resource,
        JsonObject manifest,
        bool force,
        bool dryRun,
        CancellationToken cancellationToken,
        string fieldManager = FieldManager
    )
    {
        (string? namespaceName, string name) = GetNamespaceAndName(manifest);
        string path =
            resource.Path(namespaceName, name)
            + BuildQuery(
                ("fieldManager", fieldManager),
                ("force", force ? "true" : "false"),
                ("dryRun", dryRun ? "All" : null)
            );

        using var content = new StringContent(YamlJson.Write(manifest), Encoding.UTF8, "application/apply-patch+yaml");
        using HttpResponseMessage response = await SendAsync(HttpMethod.Patch, path, content, cancellationToken);
        return await ReadAsync(new KubernetesCall("patch", resource, namespaceName, name), response, cancellationToken);
    }

    /// <param name="uid">The UID that the object must have; null for any.</param>
    /// <returns>False if the object does not exist.</returns>
    public async Task<bool> DeleteAsync(
        KubernetesResource resource,
        string? namespaceName,
        string name,
        string? uid,
        CancellationToken cancellationToken,
        bool keepsDependents = false,
        int? graceSeconds = null,
        bool dryRun = false
    )
    {
        string propagation = keepsDependents ? "Orphan" : "Background";
        using StringContent content = CreateDeleteOptions(propagation, uid, graceSeconds, dryRun);
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Delete,
            resource.Path(namespaceName, name),
            content,
            cancellationToken
        );
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return false;
        }

        await ReadAsync(new KubernetesCall("delete", resource, namespaceName, name), response, cancellationToken);
        return true;
    }

    /// <summary>Deletes a Pod, unless a PodDisruptionBudget forbids it.</summary>
    /// <param name="policyVersion">A version of the policy API that the cluster serves.</param>
    public async Task EvictAsync(
        string namespaceName,
        string pod,
        string uid,
        string policyVersion,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        var eviction = new JsonObject
        {
            ["apiVersion"] = $"policy/{policyVersion}",
            ["kind"] = "Eviction",
            ["metadata"] = new JsonObject { ["name"] = pod, ["namespace"] = namespaceName },
            ["deleteOptions"] = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = uid } },
        };
        using var content = new StringContent(eviction.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Post,
            KubernetesResource.Pods.Path(namespaceName, pod)
                + "/eviction"
                + BuildQuery(("dryRun", dryRun ? "All" : null)),
            content,
            cancellationToken
        );
        await ReadAsync(new KubernetesCall("create", "pods/eviction", namespaceName, pod), response, cancellationToken);
    }

    /// <summary>Returns the versions of an API group that the cluster serves, with the preferred one first.</summary>
    public async Task<IReadOnlyList<string>> ListVersionsAsync(string group, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, $"apis/{group}", null, cancellationToken);
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return [];
        }

        JsonElement answer = await ReadAsync(new KubernetesCall("get", group, null, null), response, cancellationToken);
        string preferredVersion = answer.Text("preferredVersion", "version");
        string[] versions = [.. answer.Items("versions").Select(static version => version.Text("version"))];
        return
        [
            .. versions.Where(version => version == preferredVersion),
            .. versions.Where(version => version != preferredVersion),
        ];
    }

    /// <summary>Returns the minor version of Kubernetes. Null if the API server does not report it.</summary>
    public async Task<int?> ReadMinorVersionAsync(CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, "version", null, cancellationToken);
        JsonElement answer = response.IsSuccessStatusCode
            ? await ReadAsync(new("get", "version", null, null), response, cancellationToken)
            : default;

        // EKS and GKE add a plus sign.
        return int.TryParse(
            answer.Text("minor").TrimEnd('+'),
            System.Globalization.CultureInfo.InvariantCulture,
            out int minor
        )
            ? minor
            : null;
    }

    private static StringContent CreateDeleteOptions(string propagation, string? uid, int? graceSeconds, bool dryRun)
    {
        var options = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "DeleteOptions",
            ["propagationPolicy"] = propagation,
        };
        if (uid is not null)
        {
            options["preconditions"] = new JsonObject { ["uid"] = uid };
        }

        if (graceSeconds is not null)
        {
            options["gracePeriodSeconds"] = graceSeconds;
        }

        if (dryRun)
        {
            options["dryRun"] = new JsonArray("All");
        }

        return new StringContent(options.ToJsonString(), Encoding.UTF8, "application/json");
    }

    private Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        HttpContent? content,
        CancellationToken cancellationToken,
        int retries = ThrottledRetries,
        bool onlyMetadata = false
    ) =>
        ApiWait.MarkIfCanceledAsync(
            SendWithRetriesAsync(method, path, content, retries, onlyMetadata, cancellationToken)
        );

    private async Task<HttpResponseMessage> SendWithRetriesAsync(
        HttpMethod method,
        string path,
        HttpContent? content,
        int retries,
        bool onlyMetadata,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(method, path) { Content = content, Version = HttpVersion.Version20 };
        request.Headers.Accept.ParseAdd(
            onlyMetadata
                ? "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1, application/json"
                : "application/json"
        );
        OnRequest?.Invoke($"{method} {path}");
        bool isLongLog = PathContains("/log?") && (PathContains("follow=") || !PathContains("tailLines="));
        bool isStreaming = PathContains("watch=true") || isLongLog;
        HttpSender send = CreateSender(Connection);
        HttpResponseMessage response =
            method == HttpMethod.Get && !isStreaming
                ? await ReadAhead.SendAsync(Connection, request, send, cancellationToken)
                : await send(request, cancellationToken);
        if (retries == 0 || response.StatusCode != HttpStatusCode.TooManyRequests)
        {
            return response;
        }

        if (response.Headers.RetryAfter?.Delta is not { } pause || pause > MaxRetryAfter)
        {
            return response;
        }

        // This buffers the body, and releases the connection during the pause.
        await response.Content.ReadAsByteArrayAsync(cancellationToken);
        await Task.Delay(pause, cancellationToken);

        // After the pause, only a new observation can show that it is still safe to stop a server.
        bool canStopServer =
            method == HttpMethod.Delete
            || content?.Headers.ContentType?.MediaType == "application/merge-patch+json"
            || path.EndsWith("/eviction", StringComparison.Ordinal);
        if (canStopServer)
        {
            return response;
        }

        response.Dispose();
        return await SendAsync(method, path, content, cancellationToken, retries - 1, onlyMetadata);

        bool PathContains(string text) => path.Contains(text, StringComparison.Ordinal);
    }

    private static HttpSender CreateSender(KubernetesConnection connection) =>
        (request, token) => connection.SendAsync(request, RequestTimeout, token);

    private Task<JsonElement> ReadAsync(
        KubernetesCall call,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        return ReadAsync(call, response, ParseAsync, cancellationToken);

        static async Task<JsonElement> ParseAsync(Stream json, CancellationToken token)
        {
            using JsonDocument document = await JsonDocument.ParseAsync(json, JsonObjects.Deep, token);
            return document.RootElement.Clone();
        }
    }

    private async Task<T> ReadAsync<T>(
        KubernetesCall call,
        HttpResponseMessage response,
        Func<Stream, CancellationToken, Task<T>> parse,
        CancellationToken cancellationToken
    )
    {
        if (!response.IsSuccessStatusCode)
        {
            string body = await response.Content.ReadAsStringAsync(cancellationToken);
            throw KubernetesErrors.FromStatus(Connection, call, response.StatusCode, body);
        }

        using Stream stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        try
        {
            return await ApiWait.MarkIfCanceledAsync(parse(stream, cancellationToken));
        }
        catch (JsonException exception)
        {
            throw KubernetesErrors.Unreachable(
                Connection,
                "the response is not from a Kubernetes API server",
                exception
            );
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            throw KubernetesErrors.Unreachable(Connection, $"the response was cut off: {exception.Message}", exception);
        }
    }

    private static string BuildQuery(params (string Name, string? Value)[] parameters)
    {
        string[] pairs =
        [
            .. parameters
                .Where(static pair => !string.IsNullOrEmpty(pair.Value))
                .Select(static pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}"),
        ];
        return pairs.Length == 0 ? string.Empty : "?" + string.Join('&', pairs);
    }
}
