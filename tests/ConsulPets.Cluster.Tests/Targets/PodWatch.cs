using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Watches Pods, to see how many are down at once and how often each is replaced. A Pod whose Consul runs is not down,
/// even if it is not ready: an election makes all Pods unready.
/// </summary>
public sealed class PodWatch : IDisposable
{
    private readonly TestNamespace ns;
    private readonly CancellationTokenSource stopSource = new();
    private readonly Dictionary<string, HashSet<string>> uids;
    private readonly Task watchTask;
    private string[] mostPodsDown = [];

    /// <param name="ns">The namespace.</param>
    /// <param name="count">The number of servers of the set "consul" to watch, from the first.</param>
    public PodWatch(TestNamespace ns, int count)
        : this(ns, [.. Enumerable.Range(0, count).Select(static ordinal => $"consul-{ordinal}")]) { }

    public PodWatch(TestNamespace ns, params string[] pods)
    {
        this.ns = ns;
        uids = pods.ToDictionary(static pod => pod, static _ => new HashSet<string>());
        watchTask = ns.Api.WatchAsync("pods", Observe, stopSource.Token);
    }

    /// <summary>Ends the watch and asserts that never two Pods were down at the same time.</summary>
    public void AssertNeverTwoDown()
    {
        End();
        Assert.True(mostPodsDown.Length <= 1, $"down at the same time: {string.Join(", ", mostPodsDown)}");
    }

    /// <summary>Asserts that too, and how often each Pod was replaced.</summary>
    public void AssertReplaced(int times)
    {
        AssertNeverTwoDown();
        Assert.All(uids, pod =>
            Assert.True(pod.Value.Count - 1 == times, $"{pod.Key} was replaced {pod.Value.Count - 1} times")
        );
    }

    public void Dispose()
    {
        stopSource.Cancel();
        stopSource.Dispose();
    }

    private static bool IsRunning(JsonElement pod) =>
        !pod.GetProperty("metadata").TryGetProperty("deletionTimestamp", out _)
        && pod.TryGetProperty("status", out JsonElement status)
        && status.TryGetProperty("containerStatuses", out JsonElement containers)
        && containers
            .EnumerateArray()
            .All(static container => container.GetProperty("state").TryGetProperty("running", out _));

    // The last changes can still be on their way.
    private void End()
    {
        stopSource.Cancel();
        Assert.ThrowsAny<OperationCanceledException>(watchTask.GetAwaiter().GetResult);
        Observe(ns.Api.List("pods").ToDictionary(ClusterApi.NameOf));
    }

    private void Observe(Dictionary<string, JsonElement> pods)
    {
        string[] podsDown =
        [
            .. uids.Keys.Where(name => !pods.TryGetValue(name, out JsonElement pod) || !IsRunning(pod)),
        ];
        mostPodsDown = podsDown.Length > mostPodsDown.Length ? podsDown : mostPodsDown;
        foreach (string name in uids.Keys.Where(pods.ContainsKey))
        {
            uids[name].Add(pods[name].At("metadata.uid").GetString()!);
        }
    }
}
