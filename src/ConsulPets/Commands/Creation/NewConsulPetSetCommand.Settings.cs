using System.Globalization;
using System.Management.Automation;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Manifests;

namespace ConsulPets.Commands;

/// <content>The settings from parameters, and from the columns of a table.</content>
public sealed partial class NewConsulPetSetCommand
{
    private const string RowSet = "Row";
    private const string DatacenterPattern = "^[a-zA-Z0-9_-]+$";

    private static readonly string[] SupportedColumns =
    [
        nameof(Kind),
        nameof(Replicas),
        nameof(Image),
        nameof(Datacenter),
        nameof(StorageSize),
        nameof(StorageClass),
        nameof(Ephemeral),
        nameof(ServerConfig),
        nameof(PriorityClass),
        nameof(GossipEncryption),
        nameof(Tls),
        nameof(Acl),
        nameof(Secure),
        nameof(Insecure),
    ];

    // Binding by property name would also copy the size and the image of a pet set from the pipeline.
    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = RowSet)]
    [PetSetRow]
    public PetSetReference? Row { get; set; }

    private protected override bool IsIgnoredColumn(string column) =>
        !SupportedColumns.Contains(column, StringComparer.OrdinalIgnoreCase);

    // A parameter that was not specified never differs from a set that exists.
    private async Task<SpecifiedSettings> ReadSettingsAsync()
    {
        return ReadProtections() with
        {
            Kind = ReadKind(),
            Replicas = ReadReplicas(),
            Datacenter = IsBound(nameof(Datacenter))
                ? Datacenter
                : ReadCell(nameof(Datacenter), DatacenterPattern, "only letters, digits, hyphens, and underscores"),
            StorageSize = IsBound(nameof(StorageSize)) ? StorageSize : ReadCell(nameof(StorageSize)),
            StorageClass = StorageClass ?? ReadCell(nameof(StorageClass)),
            Ephemeral = ReadSwitch(Ephemeral, nameof(Ephemeral)),
            Template = PodSettingParameters.ReadForNewSet(FindArgument) with
            {
                ServerConfigJson = await ServerConfigParameter.ReadAsync(
                    this,
                    ServerConfig ?? ReadCell(nameof(ServerConfig))
                ),
            },
            EarlierTemplate = PodSettingParameters.ReadForNewSet(name => NumberLiteral.AsNumbers(FindArgument(name))),
        };

        object? FindArgument(string name) =>
            MyInvocation.BoundParameters.GetValueOrDefault(name) ?? (IsIgnoredColumn(name) ? null : ReadCell(name));
    }

    // Returns warnings.
    private async Task<IReadOnlyList<string>> CheckSpecificationAsync(
        ClusterConnection cluster,
        PetSetSpecification specification
    )
    {
        // The trial runs a Pod, so the other refusals and the question about the context come first.
        PetSetManifest.Check(specification, areNamesAccepted: true);
        bool areNamesAccepted =
            specification.ServerConfigJson is { } settings
            && ContextSwitch is null
            && !await OnPipelineThreadAsync(IsWhatIf)
            && await new SettingsTrial(WithProgress(cluster, "Validating the settings"), settings).RunAsync(
                specification,
                StopToken
            );
        return PetSetManifest.Check(specification, areNamesAccepted);
    }

    private PetSetKind? ReadKind()
    {
        if (IsBound(nameof(Kind)))
        {
            return Kind;
        }

        string? cell = ReadCell(nameof(Kind), "^(Stateful|Daemon)Set$", "StatefulSet or DaemonSet");
        return cell is null ? null : Enum.Parse<PetSetKind>(cell, ignoreCase: true);
    }

    private int? ReadReplicas()
    {
        if (IsBound(nameof(Replicas)))
        {
            return Replicas;
        }

        string? cell = ReadCell(nameof(Replicas), "^[1-9][0-9]?([.,]0{1,2})?$", "a number from 1 to 99");
        return cell is null ? null : int.Parse(cell.Split('.', ',')[0], CultureInfo.InvariantCulture);
    }

    private bool? ReadSwitch(SwitchParameter value, string name, bool isImplied = false)
    {
        if (value || isImplied)
        {
            return true;
        }

        if (IsBound(name))
        {
            return false;
        }

        string? cell = ReadCell(name, "^(true|false|yes|no|1|0)$", "true or false");
        if (cell is null)
        {
            return null;
        }

        return cell.ToLowerInvariant() is "true" or "yes" or "1";
    }

    private string? ReadCell(string column) => Row?.Columns?.GetValueOrDefault(column);

    private string? ReadCell(string column, string pattern, string expectedFormat)
    {
        string? cell = ReadCell(column);
        if (cell is null || Regex.IsMatch(cell, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant))
        {
            return cell;
        }

        throw new ConsulPetsException(
            ErrorId.InvalidArgument,
            $"The column '{column}' of '{Name}' has the invalid value '{cell}'.",
            $"Specify {expectedFormat}.",
            Name
        );
    }
}
