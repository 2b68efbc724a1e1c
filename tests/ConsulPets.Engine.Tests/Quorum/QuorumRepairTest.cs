using System.Text.Json.Nodes;
using ConsulPets.Engine.Quorum;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

/// <summary>Runs the repair of a set without a leader against fakes.</summary>
public abstract class QuorumRepairTest() : FakeClusterTest(TestClock.Skipping())
{
    private protected static readonly RaftLog Confirmed = new(2, 42);

    // The clock of a run. With a clock that skips, its Lease would end at once.
    private protected readonly TestClock clock = TestClock.Frozen();
    private protected readonly List<string> saved = [];

    private protected string Folder => Directory.CreateDirectory(Path.Combine(Lab.Server.Folder, "saved")).FullName;

    /// <summary>
    /// The writes to Kubernetes and Consul, except those of the Lease: <c>PATCH statefulsets/consul</c>, or <c>PUT
    /// consul-1/agent/leave</c>.
    /// </summary>
    private protected string[] Writes =>
        [
            .. Lab
                .Server.Writes.Where(static write => !write.Path.Contains("/leases", StringComparison.Ordinal))
                .Select(static write => $"{write.Method} {write.Path.Split("/default/")[1]}")
                .Select(static write =>
                    write
                        .Replace("pods/http:", string.Empty, StringComparison.Ordinal)
                        .Replace(":8500/proxy/v1", string.Empty, StringComparison.Ordinal)
                ),
        ];

    private protected static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    private protected static Action<string> After(QuorumRepairStep step, Action action) =>
        written =>
        {
            if (written.StartsWith($"{step} ", StringComparison.Ordinal))
            {
                action();
            }
        };

    private protected FakeSurvivors LoseLeader(params int[] indexes)
    {
        Lab.Set.Consul.Leader = null;
        return new FakeSurvivors(Lab, indexes);
    }

    private protected void Annotate(string server) =>
        Lab.Set.Change(set =>
            set["metadata"]!["annotations"] = new JsonObject { [UnfinishedOperation.RepairAnnotation] = server }
        );

    /// <summary>Fills the catalog. The entry of each server has the node ID of the name at its position.</summary>
    private protected void Register(params string[] owners)
    {
        JsonNode[] nodes =
        [
            .. owners.Select(
                (owner, ordinal) =>
                    new JsonObject { ["Node"] = Lab.Set.PodName(ordinal), ["ID"] = FakePetSet.IdOf(owner) }
            ),
        ];
        Lab.Server.On("GET", ".*/v1/catalog/nodes", 200, new JsonArray(nodes).ToJsonString());
    }

    private protected async Task<QuorumRepairer> RepairerAsync(Action<string>? onWritten = null) =>
        new(Lab.Cluster with { Clock = clock, OnWritten = onWritten }, await Lab.WorkloadAsync(), Folder)
        {
            OnSaved = path =>
            {
                saved.Add(path);
                return Task.CompletedTask;
            },
        };

    // With a timeout of zero, a run does all steps that are possible now, and fails at its first wait.
    private protected async Task RunAsync(Action<string>? onWritten = null) =>
        await (await RepairerAsync(onWritten)).RunAsync(Confirmed, TimeSpan.Zero, Token);

    private protected Task<ConsulPetsException> RunUntilWaitAsync() =>
        FailsAsync(ErrorId.WaitTimedOut, () => RunAsync());

    private protected async Task CancelAfterAsync(QuorumRepairStep step)
    {
        using var stop = new CancellationTokenSource();
        QuorumRepairer repairer = await RepairerAsync(After(step, stop.Cancel));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            repairer.RunAsync(Confirmed, TimeSpan.Zero, stop.Token)
        );
    }
}
