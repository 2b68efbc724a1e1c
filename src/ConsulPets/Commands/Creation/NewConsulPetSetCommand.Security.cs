using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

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
        if (CACertificate is null || manifests.Count > 0)
        {
            return;
        }

        bool usesTls = ReadSwitch(Tls, nameof(Tls)) is true || ReadSwitch(Secure, nameof(Secure)) is true;
        if (!usesTls)
        {
            throw ErrorRecords.InvalidArgument(
                "-CACertificate and -CAKey require TLS.",
                "Specify -Tls or -Secure.",
                Name
            );
        }
    }
}
