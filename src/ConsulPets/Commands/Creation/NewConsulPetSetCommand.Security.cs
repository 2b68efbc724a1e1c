using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <content>Keys, certificates, and tokens.</content>
public sealed partial class NewConsulPetSetCommand
{
    /// <summary>Encrypts gossip.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [Alias("Gossip")]
    public SwitchParameter GossipEncryption { get; set; }

    /// <summary>Requires TLS for all connections.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Tls { get; set; }

    /// <summary>Enables ACLs and denies requests without a token.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Acl { get; set; }

    /// <summary>Enables -GossipEncryption, -Tls, and -Acl.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Secure { get; set; }

    /// <summary>Specifies the certificate of your own CA as a PEM file.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CACertificate { get; set; }

    /// <summary>Specifies the key of your own CA as a PEM file without a password.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CAKey { get; set; }

    /// <summary>Specifies a Secret with the gossip key of another datacenter.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNullOrEmpty]
    public string? GossipKeySecret { get; set; }

    /// <summary>Specifies a Secret with the CA of another datacenter.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNullOrEmpty]
    public string? CASecret { get; set; }

    /// <summary>Specifies a Secret with a management token of the primary datacenter.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNullOrEmpty]
    public string? PrimaryTokenSecret { get; set; }

    /// <summary>Specifies a Secret with the license of Consul Enterprise.</summary>
    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidatePattern("^[a-z0-9][a-z0-9.-]*$")]
    public string? LicenseSecret { get; set; }

    private void ValidateCA()
    {
        if (CACertificate is not null && CASecret is not null)
        {
            throw ErrorRecords.InvalidArgument("-CACertificate and -CASecret cannot be used together.", "Omit one of them.", Name);
        }

        PemFile.ValidateCA(CACertificate, CAKey, Name);
        if (CACertificate is not null && manifests.Count == 0 && Switch(Tls, nameof(Tls)) != true && Switch(Secure, nameof(Secure)) != true)
        {
            throw ErrorRecords.InvalidArgument("-CACertificate and -CAKey require TLS.", "Specify -Tls or -Secure.", Name);
        }
    }
}
