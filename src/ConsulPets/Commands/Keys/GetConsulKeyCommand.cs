using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Gets the live keys and values of a pet set, or of the Consul cluster at an address.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulKey")]
[OutputType(typeof(ConsulKey))]
public sealed class GetConsulKeyCommand : KeyCmdlet
{
    private readonly Dictionary<DataLocation, DataSource> sources = [];

    [Parameter(Position = 0)]
    [Alias("Name")]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(KeyCompleter))]
    [KeyNames]
    public string[] Key { get; set; } = ["*"];

    [Parameter(Position = 1, ValueFromPipeline = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    [Parameter]
    public SwitchParameter Stale { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public PSObject? InputObject { get; set; }

    protected override async Task ProcessAsync()
    {
        KeyInput? input = InputObject is null ? null : new KeyInput(InputObject);
        bool isText = input?.Text is not null;
        if (!WasSpecified(nameof(Key)) && (isText || input is { HasKey: true }))
        {
            await ReadPipedKeyAsync(input!);
            return;
        }

        if (isText && !HasScriptBlockArgument)
        {
            throw ErrorRecords.InvalidArgument(
                $"'{KeyInput.Show(input!.Text!)}' from the pipeline names a key, "
                    + "so it cannot be used together with -Key.",
                "Omit -Key. Specify a pet set with -PetSet, or pipe it from Get-ConsulPetSet.",
                input.Text
            );
        }

        Resolver.CheckInput(PetSet);
        RequireLocationFromInput();
        await ListAsync(await OpenForReadingAsync(BoundLocation, PetSet, ReadOrder.PreferLeader, Stale));
    }

    // Otherwise, input that names nothing would select all keys, which the next command can delete.
    private void RequireLocationFromInput()
    {
        string[] parameters = [nameof(PetSet), nameof(Namespace), nameof(Context), nameof(KubeConfig)];
        bool usesInput = HasScriptBlockArgument || parameters.Any(name => IsBound(name) && !WasSpecified(name));
        if (MyInvocation.ExpectingInput && !usesInput)
        {
            throw ErrorRecords.InvalidArgument(
                "The object from the pipeline selects neither a key nor a pet set.",
                "Pipe names, or rows with the column 'Key', and omit -Key.",
                MyInvocation.MyCommand.Name
            );
        }
    }

    // A name from the pipeline has no wildcards.
    private async Task ReadPipedKeyAsync(KeyInput input)
    {
        if (PetSet is { Columns: not null } && SpecifiedPetSet is null)
        {
            throw ErrorRecords.InvalidArgument(
                "The input has the columns 'Key' and 'Name', so it can name a key or a pet set.",
                "Rename the column 'Name' to 'PetSet', or specify -PetSet.",
                MyInvocation.MyCommand.Name
            );
        }

        (KeyEdit? key, DataLocation target) = await OnPipelineThreadAsync(() =>
            (input.IsBlank ? null : input.ReadKey(SpecifiedLocation), GetTarget(input))
        );
        if (key is null)
        {
            return;
        }

        if (!sources.TryGetValue(target, out DataSource? source))
        {
            source = await OpenForReadingAsync(target, SpecifiedPetSet, ReadOrder.PreferLeader, Stale);
            sources[target] = source;
        }

        if (input.LiveOrigin is { } origin)
        {
            RequireOwnServers(origin, target, source);
        }

        string name = key.HasExactName ? key.Name : await TrimSlashAsync(source, key.Name);
        KeyEntry entry = await new KeyReader(source).FindAsync(name, StopToken)
            ?? throw CreateNotFoundError(new KeyPattern(KeyPattern.Escape(name)), source);
        await WriteAsync(new ConsulKey(entry, source.Location));
    }

    private async Task ListAsync(DataSource source)
    {
        var reader = new KeyReader(source);
        List<KeyPattern> earlierPatterns = [];
        List<ConsulPetsException> deferredErrors = [];
        foreach (string text in Key)
        {
            KeyPattern pattern = await ParsePatternAsync(source, text);
            if (pattern.HasWildcard)
            {
                await foreach (KeyBatch batch in reader.ReadBatchesAsync(pattern.Prefix, pattern.Matches, StopToken))
                {
                    // The errors come last, so that the other keys arrive even with -ErrorAction Stop.
                    await WriteNewKeysAsync(await reader.CompleteAsync(batch, deferredErrors.Add, StopToken));
                }
            }
            else
            {
                await ReportErrorsAsync(async () =>
                {
                    KeyEntry? key = await reader.FindAsync(pattern.Prefix, StopToken);
                    await WriteNewKeysAsync([key ?? throw CreateNotFoundError(pattern, source)]);
                });
            }

            earlierPatterns.Add(pattern);
        }

        foreach (ConsulPetsException error in deferredErrors)
        {
            await WriteErrorAsync(error);
        }

        // Consul denies the request for a single key instead of hiding the key.
        bool hasListed = earlierPatterns.Any(static pattern => pattern.HasWildcard);
        if (hasListed && await ListCaveats.FindHiddenAsync(source, "keys", reader.IsFiltered, StopToken) is not null)
        {
            string prefix = earlierPatterns is [var onlyPattern] ? onlyPattern.Prefix : string.Empty;
            if (await reader.CheckCompleteAsync(prefix, StopToken) is { } error)
            {
                await WriteErrorAsync(error);
            }
        }

        Task WriteNewKeysAsync(IEnumerable<KeyEntry> keys) =>
            WriteAllAsync(
                from key in keys
                where !earlierPatterns.Any(pattern => pattern.Matches(key.Name))
                select new ConsulKey(key, source.Location)
            );
    }
}
