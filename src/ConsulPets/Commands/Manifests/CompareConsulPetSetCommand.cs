using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Compares a pet set with its manifest, or with what New-ConsulPetSet creates, and the settings of its servers with the cluster.</summary>
[Cmdlet(VerbsData.Compare, "ConsulPetSet")]
[OutputType(typeof(ConsulPetSetDifference))]
public sealed class CompareConsulPetSetCommand : OnePetSetCmdlet
{
    /// <summary>Specifies the manifest as files, text, or objects.</summary>
    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    public object[]? Manifest { get; set; }

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await FindOnePetSetAsync(cluster, PetSet);
        var warnings = new List<string>();
        var comparer = new PetSetComparer(cluster) { OnSkipped = warnings.Add };
        IReadOnlyList<ConsulPetSetDifference> differences = Manifest is null
            ? await comparer.CompareWithDefaultsAsync(set, StopToken)
            : await comparer.CompareWithManifestAsync(set, await ReadAsync(Manifest), StopToken);
        foreach (string warning in warnings)
        {
            await WarnAsync(warning);
        }

        await WriteAllAsync(differences);
    }

    private async Task<DesiredObject[]> ReadAsync(object[] manifest)
    {
        IReadOnlyList<(ConsulPetManifest Manifest, JsonObject? Written)> converted = await ManifestParameter.ConvertAsync(this, manifest, nameof(Manifest));
        return [.. converted.Select(static item => new DesiredObject(ManifestParameter.Json(item.Manifest, nameof(Manifest)), item.Written))];
    }
}
