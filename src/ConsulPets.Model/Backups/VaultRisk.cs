namespace ConsulPets.Backups;

/// <summary>
/// Decides whether a CronJob of versions 0.2 to 0.5.0 can harm a Vault. Its temporary server blocks only HTTPS. If it
/// starts the service mesh with the settings in a backup, it replaces the signing certificate of the real servers
/// (hashicorp/consul, agent/connect/ca/provider_vault.go).
/// </summary>
internal static class VaultRisk
{
    private static readonly Version MeshByDefaultSince = new(1, 14);

    // Without these parameters, a login reads a file that only the Pods of the servers have.
    private static readonly Dictionary<string, string[]> CredentialParameters = new(StringComparer.Ordinal)
    {
        ["kubernetes"] = ["jwt"],
        ["jwt"] = ["jwt"],
        ["approle"] = ["role_id", "secret_id"],
    };

    /// <summary>Returns whether a script of a CronJob lets its temporary server send plain HTTP requests.</summary>
    public static bool AllowsHttp(string script) =>
        script.Contains("consul agent", StringComparison.Ordinal)
        && !script.Contains("HTTP_PROXY=", StringComparison.Ordinal);

    /// <summary>Returns whether a temporary server with an image starts the service mesh by default.</summary>
    public static bool RestoreTestStartsMeshCA(string image, PetSetObservation set)
    {
        Version? runningVersion = set.Consul?.FindVersion(set.Consul.Leader?.Id);
        ImageReference reference = ImageReference.Parse(image);
        Version? tagVersion = reference.IsConsul ? reference.Version : null;
        bool isServerImage = ImageReference.AreSame(image, set.Workload.Image);
        Version? version = isServerImage ? (runningVersion ?? tagVersion) : (tagVersion ?? runningVersion);
        return version is not null && version >= MeshByDefaultSince;
    }

    /// <summary>
    /// Returns whether the Pod of a backup can log in to a Vault. That Pod has no sidecar, and only the files of the
    /// image.
    /// </summary>
    public static bool CanLogIn(ObservedVault vault)
    {
        if (!Uri.TryCreate(vault.Address, UriKind.Absolute, out Uri? address))
        {
            return false;
        }

        if (address.Scheme != "http" || address.IsLoopback || !vault.Files.All(IsInImage))
        {
            return false;
        }

        return !CredentialParameters.TryGetValue(vault.AuthMethod, out string[]? names)
            || names.Any(vault.AuthParameters.Contains);
    }

    private static bool IsInImage(string file) =>
        file.StartsWith("/etc/ssl/", StringComparison.Ordinal)
        || file.StartsWith("/etc/pki/", StringComparison.Ordinal);
}
