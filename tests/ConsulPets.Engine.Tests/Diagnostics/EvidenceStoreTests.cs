using System.Threading.Channels;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public class EvidenceStoreTests : FakeClusterTest
{
    private static readonly EvidenceKey<string> First = new("the first value");
    private static readonly EvidenceKey<string> Second = new("the second value");

    private EvidenceStore Store => field ??= new(Lab.Cluster, defaultTimeout: null, Token);

    [Fact]
    public async Task Read_starts_once_and_only_when_it_is_needed()
    {
        int count = 0;
        Store.Add(First, _ => Task.FromResult($"read {++count}"));
        Store.Add(Second, async _ => await Store.GetAsync(First));
        Assert.False(Store.HasStarted(First));

        await Store.ReadAsync(Second);
        CollectedEvidence evidence = await Store.CollectAsync();

        Assert.Equal(("read 1", "read 1"), (evidence.Find(First), evidence.Find(Second)));
    }

    [Fact]
    public async Task Failed_read_keeps_its_reason_and_spares_the_others()
    {
        Store.Add(First, static _ => FailAsync());
        Store.Add(Second, static _ => Task.FromResult("read"));

        CollectedEvidence evidence = await Store.CollectAsync();

        Assert.Equal("It is broken.", evidence.GetResult(First).Failure?.Message);
        Assert.Equal("read", evidence.Find(Second));
    }

    [Fact]
    public async Task Read_that_does_not_apply_does_not_start()
    {
        Store.Add(First, static _ => FailAsync(), applies: false);
        Assert.False((await Store.ReadAsync(First)).IsApplicable);
    }

    [Fact]
    public async Task Small_reads_run_together()
    {
        var started = new TaskCompletionSource<string>();
        Store.Add(First, token => started.Task.WaitAsync(TimeSpan.FromSeconds(30), token));
        Store.Add(Second, _ => Task.FromResult($"{started.TrySetResult("together")}"));

        Assert.Equal("together", (await Store.CollectAsync()).Find(First));
    }

    [Fact]
    public async Task Large_reads_run_one_at_a_time_and_test_writes_come_last()
    {
        var startedReads = Channel.CreateUnbounded<(string Name, TaskCompletionSource<string> End)>();
        Add("write", ReadCost.Test);
        Add("first large", ReadCost.Large);
        Add("second large", ReadCost.Large);
        Add("small", ReadCost.Small);

        // Without a synchronization context, the store runs inside each of these calls until it waits again.
        Task collection = await Task.Factory.StartNew(Store.CollectAsync, Token, default, TaskScheduler.Default);

        foreach (string expected in (string[])["small", "first large", "second large", "write"])
        {
            (string name, TaskCompletionSource<string> end) = await startedReads.Reader.ReadAsync(Token);
            Assert.Equal(expected, name);
            Assert.Equal(0, startedReads.Reader.Count);
            await Task.Run(() => end.SetResult(name), Token);
        }

        await collection;

        void Add(string name, ReadCost cost) =>
            Store.AddComposite(new EvidenceKey<string>(name), _ => HoldAsync(name), cost);

        Task<string> HoldAsync(string name)
        {
            var end = new TaskCompletionSource<string>();
            startedReads.Writer.TryWrite((name, end));
            return end.Task;
        }
    }

    [Fact]
    public async Task Error_of_a_large_read_waits_for_the_Pods_that_run_beside_it()
    {
        var podEnd = new TaskCompletionSource<string>();
        Store.AddComposite(First, _ => podEnd.Task, ReadCost.Pods);
        Store.AddComposite(Second, static _ => FailAsync(), ReadCost.Large);

        Task collection = Store.CollectAsync();

        Assert.True(Store.HasStarted(Second));
        Assert.False(collection.IsCompleted);
        podEnd.SetResult("deleted");
        await Assert.ThrowsAsync<ConsulPetsException>(() => collection);
    }

    [Fact]
    public async Task Reader_that_stops_waiting_leaves_a_shared_list_to_the_others()
    {
        var response = new TaskCompletionSource();
        Lab.Server.Delay("GET", ".*/pods", response.Task);
        Task impatient = Store.ListObjectsAsync(KubernetesResource.Pods, "default", null, null, new(canceled: true));
        var patient = Store.ListAsync(KubernetesResource.Pods, "default");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => impatient);
        response.SetResult();

        Assert.Equal(3, (await patient).IfRead()?.Count);
        Assert.Single(Lab.Server.Requests);
    }

    private static Task<string> FailAsync() =>
        throw new ConsulPetsException(ErrorId.KubernetesRequestFailed, "It is broken.", "Retry.", "consul");
}
