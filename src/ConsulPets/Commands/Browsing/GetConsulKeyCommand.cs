using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Browsing;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Gets the live keys and values of a pet set.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulKey")]
[OutputType(typeof(ConsulKey))]
public sealed class GetConsulKeyCommand : BrowsingCmdlet
{
    [Parameter(Position = 0)]
    [Alias("Name")]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(KeyCompleter))]
    [KeyNames]
    public string[] Key { get; set; } = ["*"];

    private protected override async Task ListAsync(ClusterConnection cluster, PetSetObservation set)
    {
        var reader = new KeyReader(cluster, set);
        List<KeyPattern> earlierPatterns = [];
        foreach (KeyPattern pattern in Key.Select(static text => new KeyPattern(text)))
        {
            if (pattern.HasWildcard)
            {
                await reader.ForEachBatchAsync(pattern, WriteNewKeysAsync, StopToken);
            }
            else
            {
                await ReportErrorsAsync(async () =>
                {
                    KeyEntry? key = await reader.FindAsync(pattern.Prefix, StopToken);
                    await WriteNewKeysAsync([key ?? throw CreateNotFoundError(pattern, set.Workload)]);
                });
            }

            earlierPatterns.Add(pattern);
        }

        foreach (ConsulPetsException failure in reader.Failures)
        {
            await WriteErrorAsync(failure);
        }

        // Consul denies the request for a single key instead of hiding the key.
        if (earlierPatterns.Any(static pattern => pattern.HasWildcard))
        {
            if (await ListCaveats.FindHiddenAsync(cluster, set, "keys", reader.IsFiltered, StopToken) is { } warning)
            {
                await WarnAsync(warning);
            }
        }

        Task WriteNewKeysAsync(IEnumerable<KeyEntry> keys) =>
            WriteAllAsync(
                from key in keys
                where !earlierPatterns.Any(pattern => pattern.Matches(key.Name))
                select new ConsulKey(key, set)
            );
    }

    private static ConsulPetsException CreateNotFoundError(KeyPattern pattern, ObservedWorkload set) =>
        new(
            ErrorId.KeyNotFound,
            $"{set.FullName} has no key '{pattern.Prefix}'.",
            Advice.Run(
                "Check the case. To list the keys that start with this name",
                $"Get-ConsulKey {pattern.Text + "*"} -PetSet {set.Name}"
            ),
            pattern.Prefix
        );
}
