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
    private static readonly TimeSpan LongestWatch = TimeSpan.FromMinutes(30);

    public Task GetAsync(ApiCall call) =>
        call.AnswerAsync(
            registry.Find(call.Kind, call.Request.Namespace, call.Request.Name)
                ?? throw ApiException.NotFound(call.Kind, call.Request.Name)
        );

    public async Task ListAsync(ApiCall call)
    {
        var selection = new Selection(call);
        (IReadOnlyList<StoredObject> all, long revision) = registry.Store.List(
            call.Kind.Group,
            call.Kind.Plural,
            call.Request.Namespace
        );
        string? after = call.Query.Text("continue");
        StoredObject[] items =
        [
            .. all.SkipWhile(item => after is not null && string.CompareOrdinal(Position(item), after) <= 0)
                .Where(item => selection.Matches(item.Json)),
        ];
        if (call.WantsTable)
        {
            await Answers.SendAsync(call.Http, 200, Table.Of(call.Kind, items, revision));
            return;
        }

        var metadata = new JsonObject { ["resourceVersion"] = revision.ToString(CultureInfo.InvariantCulture) };
        if (call.Query.Number("limit") is > 0 and long limit && items.Length > limit)
        {
            items = items[..(int)limit];
            metadata["continue"] = Position(items[^1]);
        }

        // The stored bytes go out as they are: a list of many Pods is not copied.
        call.Http.Response.ContentType = "application/json";
        PipeWriter writer = call.Http.Response.BodyWriter;
        writer.Write(
            JsonSerializer
                .SerializeToUtf8Bytes(
                    new JsonObject
                    {
                        ["kind"] = $"{call.Kind.Kind}List",
                        ["apiVersion"] = call.ApiVersion,
                        ["metadata"] = metadata,
                    }
                )
                .AsSpan(..^1)
        );
        writer.Write(",\"items\":["u8);
        for (int index = 0; index < items.Length; index++)
        {
            writer.Write(index == 0 ? [] : ","u8);
            await writer.WriteAsync(call.Show(items[index]), call.Http.RequestAborted);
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
        long after = call.Query.Number("resourceVersion") ?? 0;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Http.RequestAborted);
        ended.CancelAfter(
            call.Query.Number("timeoutSeconds") is { } seconds ? TimeSpan.FromSeconds(seconds) : LongestWatch
        );
        call.Http.Response.ContentType = "application/json";
        await call.Http.Response.StartAsync(ended.Token);
        try
        {
            await FollowAsync(call, selection, after, ended.Token);
        }
        catch (RevisionExpiredException exception)
        {
            Write(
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
    private static string Position(StoredObject item) => $"{item.Namespace} {item.Name}";

    private async Task FollowAsync(ApiCall call, Selection selection, long after, CancellationToken ended)
    {
        // Without a revision, a watch begins with the objects that exist.
        IReadOnlyList<StoredObject> items = [];
        if (after == 0)
        {
            (items, after) = registry.Store.List(call.Kind.Group, call.Kind.Plural, call.Request.Namespace);
        }

        using StoreWatch watch = registry.Store.Watch(key => IsWanted(call, key), after);
        foreach (StoredObject item in items.Where(item => selection.Matches(item.Json)))
        {
            Write(call, "ADDED", call.Show(item).Span);
        }

        do
        {
            while (watch.Changes.TryRead(out Change? change))
            {
                Write(call, selection, change);
            }

            await call.Http.Response.BodyWriter.FlushAsync(ended);
        } while (await watch.Changes.WaitToReadAsync(ended));
    }

    private static bool IsWanted(ApiCall call, ObjectKey key) =>
        key.Resource == call.Kind.Plural
        && key.Group == call.Kind.Group
        && (!call.Kind.IsNamespaced || call.Request.Namespace.Length == 0 || key.Namespace == call.Request.Namespace);

    // An object that no longer matches the selection is deleted for this client.
    private static void Write(ApiCall call, Selection selection, Change change)
    {
        bool was = change.Before is not null && selection.Matches(change.Before.Json);
        bool isSelected = change.Kind != ChangeKind.Deleted && selection.Matches(change.After.Json);
        if (was || isSelected)
        {
            Write(
                call,
                !was ? "ADDED"
                    : isSelected ? "MODIFIED"
                    : "DELETED",
                call.Show(change.After).Span
            );
        }
    }

    private static void Write(ApiCall call, string type, ReadOnlySpan<byte> json)
    {
        PipeWriter writer = call.Http.Response.BodyWriter;
        writer.Write(System.Text.Encoding.UTF8.GetBytes($"{{\"type\":\"{type}\",\"object\":"));
        writer.Write(json);
        writer.Write("}\n"u8);
    }
}
