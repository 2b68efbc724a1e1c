using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Creates and deletes Pods all the time, and registers each one, but never deregisters it. Before it deletes a Pod, it
/// checks that its entries are still there.
/// </summary>
public sealed class PodChurn : IDisposable
{
    private const int MaxLivePods = 3;

    // Pods of the sandbox start at once. Without a pause, they would take the processors from other scenarios.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly MeshSet mesh;
    private readonly List<(string Pod, string[] Instances)> livePods = [];
    private readonly Task work;
    private volatile bool isStopped;
    private volatile int deletedCount;

    public PodChurn(MeshSet mesh)
    {
        this.mesh = mesh;
        work = Task.Factory.StartNew(
            Run,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether this many Pods were deleted, or the work has failed.</summary>
    public bool HasDeleted(int pods) => deletedCount >= pods || work.IsCompleted;

    /// <summary>Ends the changes, and returns the instances of the Pods that remain.</summary>
    public string[] Stop()
    {
        isStopped = true;
        work.GetAwaiter().GetResult();
        return [.. livePods.SelectMany(static pod => pod.Instances)];
    }

    public void Dispose()
    {
        isStopped = true;
        Task.WaitAny(work);
    }

    private void Run()
    {
        for (int number = 0; !isStopped; number++)
        {
            // Every third Pod reuses a name, as in a StatefulSet. The releases 1.0 and 2.0 alternate.
            string pod = number % MaxLivePods == 0 ? "db-0" : FormattableString.Invariant($"web-{number}");
            if (livePods.Count == MaxLivePods)
            {
                Assert.Empty(livePods.SelectMany(static livePod => livePod.Instances).Except(mesh.Instances()));
                mesh.Api.KillPods(livePods[0].Pod);
                livePods.RemoveAt(0);
                deletedCount++;
            }

            mesh.CreatePod(pod);
            JsonElement address = default;
            Wait.Until(
                () => mesh.Api.Get("pods", pod).At("status").TryGetProperty("podIP", out address),
                $"{pod} gets no address"
            );
            string? uid = number % 2 == 0 ? mesh.Api.Get("pods", pod).At("metadata.uid").ToString() : null;
            string[] instances = mesh.Register(pod, uid, address: address.ToString());
            livePods.Add((pod, instances));
            Thread.Sleep(Pause);
        }
    }
}
