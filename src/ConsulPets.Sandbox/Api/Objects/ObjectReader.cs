using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Tables;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>
/// Answers get, list, and watch. Each page of a list shows the latest objects, and a table has no pages.
/// </summary>
internal sealed class ObjectReader(ObjectRegistry registry)
{
    private static readonly TimeSpan DefaultWatchTimeout = TimeSpan.FromMinutes(30);

    public Task GetAsync(ApiCall call)
    {
        StoredObject item = registry.Find(call.Kind, call.Request.Namespace, call.Request.Name)
            ?? throw ApiException.NotFound(call.Kind, call.Request.Name);
        return call.AnswerAsync(item);
    }

    public async Task ListAsync(ApiCall call)
    {
        var selection = new Selection(call);
        (IReadOnlyList<StoredObject> allItems, long revision) = registry.Store.List(
            call.Kind.Group,
            call.Kind.Plural,
            call.Request.Namespace
        );
        string? continueToken = call.Query.GetString("continue");
        StoredObject[] items =
        [
            .. allItems
                .SkipWhile(item =>
                    continueToken is not null && string.CompareOrdinal(GetContinueToken(item), continueToken) <= 0
                )
                .Where(item => selection.Matches(item.Json)),
        ];
        if (call.WantsTable)
        {
            await Responses.SendAsync(call.Http, 200, Table.Create(call.Kind, items, revision));
            return;
        }

        var metadata = new JsonObject { ["resourceVersion"] = revision.ToString(CultureInfo.InvariantCulture) };
        long limit = call.Query.GetNumber("limit") ?? 0;
        if (limit > 0 && items.Length > limit)
        {
            items = items[..(int)limit];
            metadata["continue"] = GetContinueToken(items[^1]);
        }

        // The stored bytes go out as they are: a list of many Pods is not copied.
        call.Http.Response.ContentType = "application/json";
        PipeWriter writer = call.Http.Response.BodyWriter;
        var envelope = new JsonObject
        {
            ["kind"] = $"{call.Kind.Kind}List",
            ["apiVersion"] = call.ApiVersion,
            ["metadata"] = metadata,
        };

        // The closing brace is omitted, because the items follow.
        writer.Write(JsonSerializer.SerializeToUtf8Bytes(envelope).AsSpan(..^1));
        writer.Write(",\"items\":["u8);
        for (int index = 0; index < items.Length; index++)
        {
            writer.Write(index == 0 ? [] : ","u8);
            await writer.WriteAsync(call.Serialize(items[index]), call.Http.RequestAborted);
        }

        writer.Write("]}"u8);
        await writer.FlushAsync(call.Http.RequestAborted);
    }

    public async Task WatchAsync(ApiCall call)
    {
        // Clients that ask for a watch list fall back to list and watch when it is refused.
        if (call.Query.ContainsKey("sendInitialEvents"))
        {
            throw new ApiException(422, "Invalid", "sendInitialEvents is not supported");
        }

        var selection = new Selection(call);
        long afterRevision = call.Query.GetNumber("resourceVersion") ?? 0;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(call.Http.RequestAborted);
        timeoutSource.CancelAfter(
            call.Query.GetNumber("timeoutSeconds") is { } seconds ? TimeSpan.FromSeconds(seconds) : DefaultWatchTimeout
        );
        call.Http.Response.ContentType = "application/json";
        await call.Http.Response.StartAsync(timeoutSource.Token);
        try
        {
            await StreamChangesAsync(call, selection, afterRevision, timeoutSource.Token);
        }
        catch (RevisionExpiredException exception)
        {
            WriteEvent(
                call,
                "ERROR",
                JsonSerializer.SerializeToUtf8Bytes(new ApiException(410, "Expired", exception.Message).ToStatus())
            );
        }
        catch (OperationCanceledException) when (!call.Http.RequestAborted.IsCancellationRequested)
        {
            // The time that the client asked for is over.
        }
    }

    // A space sorts before each character of a name, so these texts have the order of the store.
    private static string GetContinueToken(StoredObject item) => $"{item.Namespace} {item.Name}";

    private async Task StreamChangesAsync(
        ApiCall call,
        Selection selection,
        long afterRevision,
        CancellationToken cancellationToken
    )
    {
        // Without a revision, a watch begins with the objects that exist.
        IReadOnlyList<StoredObject> items = [];
        if (afterRevision == 0)
        {
            (items, afterRevision) = registry.Store.List(call.Kind.Group, call.Kind.Plural, call.Request.Namespace);
        }

        using StoreWatch watch = registry.Store.Watch(key => IsWatched(call, key), afterRevision);
        foreach (StoredObject item in items.Where(item => selection.Matches(item.Json)))
        {
            WriteEvent(call, "ADDED", call.Serialize(item).Span);
        }

        do
        {
            while (watch.Changes.TryRead(out Change? change))
            {
                WriteEvent(call, selection, change);
            }

            await call.Http.Response.BodyWriter.FlushAsync(cancellationToken);
        } while (await watch.Changes.WaitToReadAsync(cancellationToken));
    }

    private static bool IsWatched(ApiCall call, ObjectKey key)
    {
        if (key.Resource != call.Kind.Plural || key.Group != call.Kind.Group)
        {
            return false;
        }

        bool watchesAllNamespaces = !call.Kind.IsNamespaced || call.Request.Namespace.Length == 0;
        return watchesAllNamespaces || key.Namespace == call.Request.Namespace;
    }

    // An object that no longer matches the selection is deleted for this client.
    private static void WriteEvent(ApiCall call, Selection selection, Change change)
    {
        bool wasSelected = change.Before is not null && selection.Matches(change.Before.Json);
        bool isSelected = change.Kind != ChangeKind.Deleted && selection.Matches(change.After.Json);
        if (isSelected)
        {
            WriteEvent(call, wasSelected ? "MODIFIED" : "ADDED", call.Serialize(change.After).Span);
        }
        else if (wasSelected)
        {
            WriteEvent(call, "DELETED", call.Serialize(change.After).Span);
        }
    }

    private static void WriteEvent(ApiCall call, string type, ReadOnlySpan<byte> json)
    {
        PipeWriter writer = call.Http.Response.BodyWriter;
        writer.Write(System.Text.Encoding.UTF8.GetBytes($"{{\"type\":\"{type}\",\"object\":"));
        writer.Write(json);
        writer.Write("}\n"u8);
    }
}
