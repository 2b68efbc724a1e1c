using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;
using ConsulPets.Manifests;

namespace ConsulPets.Commands;

/// <content>Keys, certificates, and tokens.</content>
public sealed partial class NewConsulPetSetCommand
{
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [Alias("Gossip")]
    public SwitchParameter GossipEncryption { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Tls { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Acl { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Secure { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Insecure { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CACertificate { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CAKey { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? GossipKeySecret { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? CASecret { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? PrimaryTokenSecret { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidatePattern("^[a-z0-9][a-z0-9.-]*$")]
    public string? LicenseSecret { get; set; }

    private void ValidateCA()
    {
        if (CACertificate is not null && CASecret is not null)
        {
            throw ErrorRecords.InvalidArgument(
                "-CACertificate and -CASecret cannot be used together.",
                "Omit one of them.",
                Name
            );
        }

        PemFile.ValidateCA(CACertificate, CAKey, Name);
    }

    private SpecifiedSettings ReadProtections()
    {
        bool? secure = ReadSwitch(Secure, nameof(Secure));
        bool isSecure = secure is true;
        bool isInsecure = ReadSwitch(Insecure, nameof(Insecure)) is true;
        if (isSecure && isInsecure)
        {
            throw ErrorRecords.InvalidArgument(
                "-Secure and -Insecure cannot be used together.",
                "Omit one of them.",
                Name
            );
        }

        bool? gossip = ReadSwitch(GossipEncryption, nameof(GossipEncryption), isSecure || GossipKeySecret is not null);
        bool? tls = ReadSwitch(Tls, nameof(Tls), isSecure || CASecret is not null);
        bool? acl = ReadSwitch(Acl, nameof(Acl), isSecure || PrimaryTokenSecret is not null);
        if (CACertificate is not null)
        {
            tls ??= true;
            if (tls is false)
            {
                throw ErrorRecords.InvalidArgument(
                    "-CACertificate and -CAKey require TLS.",
                    "Omit them, or create the set with TLS.",
                    Name
                );
            }
        }

        if (isInsecure)
        {
            gossip ??= false;
            tls ??= false;
            acl ??= false;
        }

        bool specifiesAll = gossip is not null && tls is not null && acl is not null;
        return new SpecifiedSettings
        {
            GossipEncryption = gossip,
            Tls = tls,
            Acl = acl,
            ChoosesProtections = specifiesAll || secure is false,
        };
    }
}
