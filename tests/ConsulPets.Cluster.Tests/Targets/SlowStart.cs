using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Holds each server of a set in the middle of its start, after Raft has begun and before the HTTP API listens. The PID
/// file is a named pipe, so Consul waits there until this class reads it.
/// </summary>
public sealed class SlowStart : IDisposable
{
    /// <summary>The entry of -ServerConfig that starts the fault.</summary>
    public const string Setting = $"pid_file = '{Folder}/pid'";

    /// <summary>Consul creates this folder itself, so a server with a new volume starts without the fault.</summary>
    public const string Folder = "/consul/data/serf";

    // A leader tries a follower again after up to 10 s, and an election takes as long.
    private static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(14);

    private readonly TestNamespace ns;
    private readonly CancellationTokenSource stopSource = new();
    private readonly Thread thread;

    public SlowStart(TestNamespace ns, string set = "consul")
    {
        this.ns = ns;

        // Consul cannot delete the pipe when it stops, because the folder is read-only.
        Array.ForEach(UserData.CurrentServers(ns, set), server =>
            ns.Api.Run(server, "sh", "-c", $"rm -f {Folder}/pid && mkfifo {Folder}/pid && chmod 555 {Folder}")
        );
        thread = new Thread(Release) { IsBackground = true };
        thread.Start();
    }

    public void Dispose()
    {
        stopSource.Cancel();
        thread.Join();
        stopSource.Dispose();
    }

    private void Release()
    {
        HashSet<string> releasedIds = [.. ListRunningContainers().Select(static container => container.Id)];
        while (!stopSource.Token.WaitHandle.WaitOne(TimeSpan.FromSeconds(1)))
        {
            foreach (
                (string pod, string id, _) in ListRunningContainers()
                    .Where(container =>
                        DateTime.UtcNow - container.Started > HoldTime && !releasedIds.Contains(container.Id)
                    )
            )
            {
                try
                {
                    ns.Api.Run(pod, "timeout", "5", "cat", $"{Folder}/pid");
                    releasedIds.Add(id);
                }
                catch (Exception exception)
                    when (exception
                            is InvalidOperationException
                                or System.Net.WebSockets.WebSocketException
                                or k8s.Autorest.HttpOperationException
                    )
                {
                    // Consul has not reached the pipe yet, or the container has ended.
                }
            }
        }
    }

    private IEnumerable<(string Pod, string Id, DateTime Started)> ListRunningContainers() =>
        from pod in ns.Api.List("pods")
        where
            char.IsAsciiDigit(ClusterApi.NameOf(pod)[^1]) && pod.At("status").TryGetProperty("containerStatuses", out _)
        let container = pod.At("status.containerStatuses")[0]
        where container.At("state").TryGetProperty("running", out JsonElement _)
        select (
            ClusterApi.NameOf(pod),
            container.At("containerID").GetString()!,
            container.At("state.running.startedAt").GetDateTimeOffset().UtcDateTime
        );
}
