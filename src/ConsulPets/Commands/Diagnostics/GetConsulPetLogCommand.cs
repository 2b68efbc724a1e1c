using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Gets the logs of all servers as one stream, in order of time.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulPetLog", DefaultParameterSetName = nameof(PetSet))]
[OutputType(typeof(ConsulPetLogEntry))]
public sealed class GetConsulPetLogCommand : ClusterCmdlet
{
    private readonly Dictionary<string, List<NamePatterns>> namesBySet = [];
    private readonly List<PetSetLog> logs = [];

    [Parameter(Position = 0, ValueFromPipeline = true, ParameterSetName = nameof(PetSet))]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    public PetSetReference? PetSet { get; set; }

    [Parameter(ParameterSetName = nameof(PetSet))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    [ArgumentCompleter(typeof(PetCompleter))]
    public string[]? Pet { get; set; }

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = nameof(InputObject))]
    public ConsulPet? InputObject { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? Container { get; set; }

    [Parameter]
    [ValidateRange(0, int.MaxValue)]
    public int? Tail { get; set; }

    [Parameter]
    [ConsulDuration(AcceptsTime = true)]
    public TimeSpan? Since { get; set; }

    [Parameter]
    public ConsulLogLevel? Level { get; set; }

    [Parameter]
    public SwitchParameter Follow { get; set; }

    [Parameter]
    public SwitchParameter Previous { get; set; }

    protected override object? ErrorTarget => (object?)InputObject ?? PetSet;

    protected override async Task ProcessAsync()
    {
        if (Follow && Previous)
        {
            throw ErrorRecords.InvalidArgument(
                "-Follow and -Previous cannot be used together.",
                "Omit one of them.",
                MyInvocation.MyCommand.Name
            );
        }

        if (Since is not null && Since.Value < TimeSpan.FromSeconds(1))
        {
            throw ErrorRecords.InvalidArgument(
                "-Since is less than one second.",
                "Specify a longer time, such as 10m.",
                MyInvocation.MyCommand.Name
            );
        }

        if (InputObject is not null)
        {
            Resolver.UseLocationOf(InputObject);
        }

        PetSetReference? reference = InputObject is null ? PetSet : new PetSetReference(InputObject.PetSet);
        Resolver.CheckInput(reference);
        ClusterConnection cluster = await OpenAsync();
        (ObservedWorkload set, string? server) = await ResolveSetOrServerAsync(cluster, reference);
        string? serverName = InputObject?.Name ?? server;
        var names = new NamePatterns(serverName is null ? Pet : [serverName]);
        if (Pet is not null && !await CheckNamesAsync(cluster, set, names))
        {
            return;
        }

        if (namesBySet.TryAdd(set.Uid, []))
        {
            var query = new LogQuery(Container, Level, Since, Tail, Previous);
            logs.Add(
                new PetSetLog(cluster, set, query, name => namesBySet[set.Uid].Any(patterns => patterns.IsMatch(name)))
            );
        }

        namesBySet[set.Uid].Add(names);
    }

    protected override async Task EndAsync()
    {
        List<ConsulPetLogEntry> entries = [];
        List<PetSetLog> readableLogs = [];
        foreach (PetSetLog log in logs)
        {
            await ReportErrorsAsync(async () =>
            {
                entries.AddRange(await log.ReadAsync(StopToken));
                readableLogs.Add(log);
            });
        }

        await WriteAllAsync(LogMerger.Sort(entries));
        if (Follow && readableLogs.Count > 0)
        {
            await LogMerger.FollowAsync(readableLogs, WriteAllAsync, StopToken);
        }
        else if (Level is { } level && IsVerboseLevelMissing(level, entries))
        {
            await WarnAsync(
                $"The stored logs have no lines of the level {Level}. "
                    + "To get new lines of this level without a restart, use -Follow."
            );
        }
    }

    private static bool IsVerboseLevelMissing(ConsulLogLevel level, List<ConsulPetLogEntry> entries) =>
        level < ConsulLogLevel.Info && entries.Count > 0 && entries.All(entry => entry.Level > level);

    private static bool IsExpectedServer(string name, ObservedWorkload set) =>
        Kubernetes.PodNaming.ParseOrdinal(name, set.Name) is { } ordinal && set.IncludesOrdinal(ordinal);

    // If no pet set has the name, the user might mean a server.
    private async Task<(ObservedWorkload Set, string? Server)> ResolveSetOrServerAsync(
        ClusterConnection cluster,
        PetSetReference? reference
    )
    {
        try
        {
            return (await Resolver.FindOnePetSetAsync(cluster, reference), null);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.PetSetNotFound && reference is not null && Pet is null)
        {
            IReadOnlyList<ObservedWorkload> sets = await cluster.Observer.FindWorkloadsAsync(
                Resolver.ResolveNamespace(cluster, reference),
                null,
                StopToken
            );
            if (sets.FirstOrDefault(set => set.CanHaveServer(reference.Name)) is { } owner)
            {
                return (owner, reference.Name);
            }

            throw;
        }
    }

    // Writes an error for each unknown name, and returns whether any name is valid. A server whose Pod is being
    // replaced still counts.
    private async Task<bool> CheckNamesAsync(ClusterConnection cluster, ObservedWorkload set, NamePatterns names)
    {
        IEnumerable<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(set, StopToken);
        string[] podNames = [.. pods.Select(static pod => pod.Name)];
        string[] unknownNames = [.. names.FindMissing(podNames).Where(name => !IsExpectedServer(name, set))];
        foreach (string name in unknownNames)
        {
            Advice action = Advice.Run("To list its servers", $"Get-ConsulPet -PetSet {set.Name}");
            await WriteErrorAsync(
                new ConsulPetsException(ErrorId.PetNotFound, $"'{set.Name}' has no server '{name}'.", action, name)
            );
        }

        return unknownNames.Length < Pet!.Length;
    }
}
