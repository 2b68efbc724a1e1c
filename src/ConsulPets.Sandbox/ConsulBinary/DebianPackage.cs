using ConsulPets.Sandbox.Hosting;

namespace ConsulPets.Sandbox.ConsulBinaries;

/// <summary>
/// Consul from a Debian mirror, for machines that cannot connect to HashiCorp's site.
/// It needs no root, and it does not change the package lists of the machine.
/// </summary>
internal static class DebianPackage
{
    public const string Version = "1.8.7";

    private const string LastReleaseWithConsul = "bullseye";
    private const string Keyring = "/usr/share/keyrings/debian-archive-keyring.gpg";

    /// <summary>Downloads and unpacks the package, and returns the program's path.</summary>
    public static async Task<string> DownloadAsync(string folder, CancellationToken cancellationToken)
    {
        if (!File.Exists(Keyring))
        {
            throw new IOException("This machine does not have Debian's signing keys.");
        }

        string configuration = Path.Combine(folder, "apt.conf");
        string sources = Path.Combine(folder, "sources.list");
        Directory.CreateDirectory(Path.Combine(folder, "lists", "partial"));
        string mirror = await FindMirrorAsync(cancellationToken);
        await File.WriteAllTextAsync(
            sources,
            $"deb [signed-by={Keyring}] {mirror} {LastReleaseWithConsul} main\n",
            cancellationToken
        );

        // An old release is no longer refreshed, so its lists are past their date. Their signature still counts.
        await File.WriteAllTextAsync(
            configuration,
            $"""
            #clear APT::Update::Post-Invoke-Success;
            #clear APT::Update::Post-Invoke;
            APT::Sandbox::User "root";
            APT::Update::Error-Mode "any";
            Acquire::Check-Valid-Until "false";
            Acquire::Languages "none";
            Dir::Cache "{folder}";
            Dir::Etc::SourceList "{sources}";
            Dir::Etc::SourceParts "/dev/null";
            Dir::State::Lists "{folder}/lists";

            """,
            cancellationToken
        );
        await ExternalProgram.RunAsync("apt-get", ["update", "-c", configuration], cancellationToken, folder);
        await ExternalProgram.RunAsync(
            "apt-get",
            ["download", "consul", "-c", configuration],
            cancellationToken,
            folder
        );
        await ExternalProgram.RunAsync(
            "dpkg-deb",
            ["-x", Directory.GetFiles(folder, "consul_*.deb").Single(), folder],
            cancellationToken
        );
        return Path.Combine(folder, "usr", "bin", "consul");
    }

    // The mirror that this machine already uses works with its proxy and its firewall.
    private static async Task<string> FindMirrorAsync(CancellationToken cancellationToken)
    {
        string mirrors = await ExternalProgram.RunAsync(
            "apt-get",
            ["indextargets", "--no-release-info", "--format", "$(REPO_URI)", "Created-By: Packages"],
            cancellationToken
        );
        return mirrors
            .Split('\n')
            .FirstOrDefault(static mirror => mirror.TrimEnd('/').EndsWith("/debian", StringComparison.Ordinal))
            ?? throw new IOException("apt is not configured with a Debian mirror.");
    }
}
