using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Creates and deletes Pods all the time, and registers each one, but never deregisters it. Before it deletes a Pod, it
/// checks that its entries are still there.
/// </summary>
public sealed class PodChurn : IDisposable
{
    private const int Living = 3;

    // Pods of the sandbox start at once. Without a pause, they would take the processors from other scenarios.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly MeshSet mesh;
    private readonly List<(string Pod, string[] Instances)> live = [];
    private readonly Task work;
    private volatile bool isStopped;
    private volatile int deleted;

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
    public bool HasDeleted(int pods) => deleted >= pods || work.IsCompleted;

    /// <summary>Ends the changes, and returns the instances of the Pods that remain.</summary>
    public string[] Stop()
    {
        isStopped = true;
        work.GetAwaiter().GetResult();
        return [.. live.SelectMany(static pod => pod.Instances)];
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
            string pod = number % Living == 0 ? "db-0" : FormattableString.Invariant($"web-{number}");
            if (live.Count == Living)
            {
                Assert.Empty(live.SelectMany(static one => one.Instances).Except(mesh.Instances()));
                mesh.Api.KillPods(live[0].Pod);
                live.RemoveAt(0);
                deleted++;
            }

            mesh.CreatePod(pod);
            JsonElement address = default;
            Wait.Until(
                () => mesh.Api.Get("pods", pod).At("status").TryGetProperty("podIP", out address),
                $"{pod} gets no address"
            );
            live.Add(
                (
                    pod,
                    mesh.Register(
                        pod,
                        number % 2 == 0 ? mesh.Api.Get("pods", pod).At("metadata.uid").ToString() : null,
                        address: address.ToString()
                    )
                )
            );
            Thread.Sleep(Pause);
        }
    }
}
