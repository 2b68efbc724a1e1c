using System.Globalization;
using System.Management.Automation;
using System.Text.RegularExpressions;
using ConsulPets.Hosting;
using ConsulPets.Manifests;

namespace ConsulPets.Commands;

/// <content>The settings from parameters, and from the columns of a table.</content>
public sealed partial class NewConsulPetSetCommand
{
    private const string RowSet = "Row";
    private const string DatacenterPattern = "^[a-zA-Z0-9_-]+$";

    private static readonly string[] Columns =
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
    ];

    // Binding by property name would also copy the size and the image of a pet set from the pipeline.
    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = RowSet)]
    [PetSetRow]
    public PetSetReference? Row { get; set; }

    private protected override bool WarnsAbout(string column) =>
        !Columns.Contains(column, StringComparer.OrdinalIgnoreCase);

    // A parameter that was not specified never differs from a set that exists.
    private async Task<GivenSettings> GivenAsync()
    {
        bool isSecure = Switch(Secure, nameof(Secure)) == true;
        return new()
        {
            Kind =
                IsBound(nameof(Kind)) ? Kind
                : Cell(nameof(Kind), "^(Stateful|Daemon)Set$", "StatefulSet or DaemonSet") is { } kind
                    ? Enum.Parse<PetSetKind>(kind, ignoreCase: true)
                : null,
            Replicas =
                IsBound(nameof(Replicas)) ? Replicas
                : Cell(nameof(Replicas), "^[1-9][0-9]?$", "a number from 1 to 99") is { } size
                    ? int.Parse(size, CultureInfo.InvariantCulture)
                : null,
            Datacenter = IsBound(nameof(Datacenter))
                ? Datacenter
                : Cell(nameof(Datacenter), DatacenterPattern, "only letters, digits, hyphens, and underscores"),
            StorageSize = IsBound(nameof(StorageSize)) ? StorageSize : Cell(nameof(StorageSize)),
            StorageClass = StorageClass ?? Cell(nameof(StorageClass)),
            Ephemeral = Switch(Ephemeral, nameof(Ephemeral)),
            GossipEncryption = Switch(
                GossipEncryption,
                nameof(GossipEncryption),
                isSecure || GossipKeySecret is not null
            ),
            Tls = Switch(Tls, nameof(Tls), isSecure || CASecret is not null),
            Acl = Switch(Acl, nameof(Acl), isSecure || PrimaryTokenSecret is not null),
            Template = PodSettingParameters.ForNewSet(Argument) with
            {
                ServerConfigJson = await ServerConfigParameter.ReadAsync(
                    this,
                    ServerConfig ?? Cell(nameof(ServerConfig))
                ),
            },
            EarlierTemplate = PodSettingParameters.ForNewSet(name => NumberLiteral.AsNumbers(Argument(name))),
        };

        object? Argument(string name) =>
            MyInvocation.BoundParameters.GetValueOrDefault(name) ?? (WarnsAbout(name) ? null : Cell(name));
    }

    private bool? Switch(SwitchParameter value, string name, bool isImplied = false) =>
        value || isImplied ? true
        : IsBound(name) ? false
        : Cell(name, "^(true|false|yes|no|1|0)$", "true or false") is { } cell
            ? cell.ToLowerInvariant() is "true" or "yes" or "1"
        : null;

    private string? Cell(string column) => Row?.Columns?.GetValueOrDefault(column);

    private string? Cell(string column, string pattern, string expected) =>
        Cell(column) is { } cell
        && !Regex.IsMatch(cell, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)
            ? throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The column '{column}' of '{Name}' has the invalid value '{cell}'.",
                $"Specify {expected}.",
                Name
            )
            : Cell(column);
}
