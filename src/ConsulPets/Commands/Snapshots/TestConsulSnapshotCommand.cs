using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Tests whether a snapshot can be restored, in a temporary server with the image of a pet set.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulSnapshot")]
[OutputType(typeof(ConsulSnapshotTest), typeof(bool))]
public sealed class TestConsulSnapshotCommand : ClusterCmdlet
{
    private const string ByPath = "Path";
    private const string ByBackup = "Backup";

    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true, ParameterSetName = ByPath)]
    [Alias("FullName")]
    [AllowNull]
    [AllowEmptyString]
    [ValidateGateArgument]
    public string Path { get; set; } = string.Empty;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = ByBackup)]
    [AllowNull]
    [ValidateGateArgument]
    public ConsulBackup? Backup { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(IsGateArgument = true)]
    public PetSetReference? PetSet
    {
        get => Name ?? field;
        set => field = PetSetRowAttribute.IgnoreEmptyCell(value);
    }

    // An alias of -PetSet would bind the name of a piped file.
    [Parameter]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(IsGateArgument = true)]
    public PetSetReference? Name { get; set; }

    [Parameter]
    public SwitchParameter ComparePetSet { get; set; }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 120;

    protected override object? ErrorTarget => (object?)Backup ?? Path;

    private protected override bool IsGate => Quiet;

    // A script can delete a snapshot for which the answer is false, so a lost cluster must stop it instead.
    private protected override bool IsAssertion => Quiet;

    protected override async Task ProcessAsync()
    {
        RequireNameOrPetSet();
        if (ValidateGateArgumentAttribute.FindError(this) is { } inputError)
        {
            await OnPipelineThreadAsync(() => WriteInputError(inputError));
            return;
        }

        Backup = await LocateAsync(Backup);
        ClusterConnection cluster = await OpenAsync();
        if (Backup is null)
        {
            string path = await ResolvePathAsync(Path);
            await TestAsync(cluster, path, path);
            return;
        }

        var storedBackup = new StoredBackup(WithProgress(cluster, $"Testing {Backup.Name}"), Backup);
        await storedBackup.UseTemporaryCopyAsync(localPath => TestAsync(cluster, localPath, Backup.Name), StopToken);
    }

    private async Task TestAsync(ClusterConnection cluster, string path, string name)
    {
        SnapshotContent snapshot = await SnapshotFile.ReadAsync(path, StopToken);
        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, PetSet ?? Backup?.Source);
        var test = new SnapshotTest(null, snapshot.Problem);
        SnapshotContent? liveData = null;
        if (test.Problem is null)
        {
            ClusterConnection clusterWithProgress = WithProgress(cluster, $"Testing {name}");
            await new StepRunner(clusterWithProgress, workload, "The test of a snapshot of").RunAsync(
                async cancellationToken =>
                {
                    var tester = new SnapshotTester(clusterWithProgress, workload);
                    test = await tester.TestAsync(path, snapshot, cancellationToken);
                    return StepResult.Done;
                },
                TimeSpan.FromSeconds(TimeoutSeconds),
                StopToken
            );
        }

        if (ComparePetSet)
        {
            PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
            liveData = await SnapshotTester.ReadAsync(cluster.Agent(set), StopToken);
        }

        ConsulSnapshotTest result = CreateResult(name, cluster, workload, snapshot, test, liveData);
        await (Quiet ? AnswerAsync(result.IsValid) : WriteAsync(result));
    }

    private static ConsulSnapshotTest CreateResult(
        string path,
        ClusterConnection cluster,
        ObservedWorkload workload,
        SnapshotContent snapshot,
        SnapshotTest test,
        SnapshotContent? liveData
    ) =>
        new()
        {
            Path = path,
            PetSet = workload.Name,
            Namespace = workload.Namespace,
            Context = cluster.Api.Connection.Context,
            KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
            Image = workload.Image,
            Keys = snapshot.Count(SnapshotRecordType.Key),
            Services = snapshot.Services,
            Tokens = snapshot.Count(SnapshotRecordType.Token),
            IsValid = test.Problem is null,
            Problem = test.Problem,
            Records = [.. CountRecords(snapshot, test.Restored, liveData)],
        };

    private static IEnumerable<ConsulRecordCount> CountRecords(
        SnapshotContent snapshot,
        SnapshotContent? restoredData,
        SnapshotContent? liveData
    )
    {
        var types = snapshot.Records.Keys.Union(liveData?.Records.Keys ?? []).Order();
        return types.Select(type => new ConsulRecordCount(
            SnapshotRecordType.GetName(type),
            snapshot.Count(type),
            restoredData?.Count(type),
            liveData?.Count(type)
        ));
    }
}
