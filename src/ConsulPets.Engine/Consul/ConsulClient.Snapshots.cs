using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    // A server writes the whole snapshot to its disk before it sends the first byte. That took 26 s for 100 MB on a
    // busy machine.
    private static readonly TimeSpan SnapshotTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the setting <c>raft_logstore.backend</c>. Empty before Consul 1.15.</summary>
    public async Task<string> ReadLogStoreSettingAsync(CancellationToken cancellationToken)
    {
        JsonElement settings = await ReadDebugConfigAsync(cancellationToken);
        return settings.Text("RaftLogStoreConfig", "Backend");
    }

    /// <summary>
    /// Returns whether the token may save a snapshot, without the cost of one. Consul requires acl:write for that, and
    /// to show the secret of a token. The anonymous token always exists, and its secret is public.
    /// </summary>
    public async Task<bool> CanSaveSnapshotAsync(bool stale, CancellationToken cancellationToken)
    {
        try
        {
            JsonElement anonymousToken = await GetAsync(
                WithStale("v1/acl/token/00000000-0000-0000-0000-000000000002", stale),
                "acl:write",
                cancellationToken
            );
            return anonymousToken.Text("SecretID") != "<hidden>";
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            // Without ACLs, the request fails too. After any other failure, the snapshot itself decides.
            return exception.ErrorId != ErrorId.ConsulPermissionDenied;
        }
    }

    /// <summary>
    /// Copies a new snapshot of the leader's data to a stream. The caller must verify it, because a follower can end it
    /// too early without an error.
    /// </summary>
    /// <param name="stale">
    /// True to get this server's own data, which also works without a leader, unless the server was restarted since.
    /// </param>
    /// <param name="target">Null if only the server needs the snapshot.</param>
    /// <param name="onReceived">Called with the number of bytes that have arrived.</param>
    /// <returns>The index of the snapshot; null if a proxy removed the header.</returns>
    public async Task<long?> SaveSnapshotAsync(
        bool stale,
        Stream? target,
        Action<long>? onReceived,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await ReceiveSnapshotAsync(stale, target, onReceived, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.Message.Contains("cannot take snapshot now", StringComparison.Ordinal))
        {
            // After the servers have restarted, Raft refuses snapshots until the next write, which needs a leader.
            if (stale && await FindLeaderAddressAsync(cancellationToken) is null)
            {
                throw;
            }

            // This write changes nothing, because no key has the index 0.
            await DeleteKeyAsync("consulpets/none", index: 0, cancellationToken);
            return await ReceiveSnapshotAsync(stale, target, onReceived, cancellationToken);
        }
    }

    /// <summary>
    /// Replaces all data of the cluster. This must be sent only once: a snapshot that the leader cannot read stops it,
    /// and a repetition stops the next leader.
    /// </summary>
    public async Task RestoreSnapshotAsync(Stream snapshot, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "v1/snapshot")
        {
            Content = new StreamContent(snapshot),
        };

        // Consul can then refuse the request before the body is sent. Otherwise, the connection breaks, and the result
        // is unknown.
        request.Headers.ExpectContinue = true;
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            SnapshotTimeout,
            cancellationToken
        );
        await EnsureSnapshotSuccessAsync(response, cancellationToken);
    }

    private async Task<long?> ReceiveSnapshotAsync(
        bool stale,
        Stream? target,
        Action<long>? onReceived,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, WithStale("v1/snapshot", stale));

        // Otherwise, Consul compresses the snapshot a second time.
        request.Headers.AcceptEncoding.Add(new StringWithQualityHeaderValue("gzip", 0));
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            SnapshotTimeout,
            cancellationToken
        );
        await EnsureSnapshotSuccessAsync(response, cancellationToken);
        if (target is not null)
        {
            await agent.ReceiveAsync(response, target, onReceived, cancellationToken);
        }

        return ConsulResponse.FindIndex(response);
    }

    private async Task EnsureSnapshotSuccessAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.IsSuccessStatusCode)
        {
            return;
        }

        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
        string text = Encoding.UTF8.GetString(body).Trim().TrimEnd('.');
        if (response.StatusCode == System.Net.HttpStatusCode.Forbidden)
        {
            agent.ThrowIfTokenIsAtFault(text);
        }

        if (text.Contains("nothing new to snapshot", StringComparison.Ordinal))
        {
            throw new ConsulPetsException(
                ErrorId.NoConsulLeader,
                $"Consul on '{Name}' cannot save its data, because it has had no leader since its last start.",
                Advice.UnknownCause,
                Name
            );
        }

        const string FileErrorPrefix = "failed to create snapshot file: ";
        int start = text.IndexOf(FileErrorPrefix, StringComparison.Ordinal);
        if (start >= 0)
        {
            string reason = text[(start + FileErrorPrefix.Length)..];
            throw new ConsulPetsException(
                ErrorId.SnapshotUnwritable,
                $"Consul on '{Name}' cannot write to its temporary folder: {reason}.",
                "Mount a writable volume at /tmp in the containers of the servers.",
                Name
            );
        }

        EnsureSuccess(new ConsulResponse((int)response.StatusCode, body, IsFiltered: false), "acl:write");
    }
}
