namespace ConsulPets.Sandbox.ConsulBinaries;

/// <summary>A Consul program that runs on this machine.</summary>
internal sealed record ConsulBinary(string Version, string Path);

/// <summary>Where to look for Consul programs.</summary>
internal sealed record ConsulSearch
{
    /// <summary>The program that the user named. No other program is used in its place.</summary>
    public string? Program { get; init; }

    /// <summary>The only version to accept, or null for any version.</summary>
    public string? Version { get; init; }

    /// <summary>The folders of PATH.</summary>
    public IReadOnlyList<string> Folders { get; init; } = [];

    /// <summary>The folder for downloaded programs. It has one folder for each version.</summary>
    public required string Cache { get; init; }

    public Uri ReleaseSite { get; init; } = new("https://releases.hashicorp.com/consul/");

    /// <summary>The file name of a Consul program.</summary>
    public static string FileName { get; } = OperatingSystem.IsWindows() ? "consul.exe" : "consul";

    /// <summary>Returns the search that this process's environment describes.</summary>
    /// <param name="program">A program that replaces CONSUL_BINARY.</param>
    public static ConsulSearch FromEnvironment(string? program = null)
    {
        string home = Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile,
            Environment.SpecialFolderOption.DoNotVerify
        );
        string userCache = ReadVariable("XDG_CACHE_HOME") ?? Path.Combine(home, ".cache");
        string cache = ReadVariable("CONSULPETS_CACHE") ?? Path.Combine(userCache, "consulpets");
        return new ConsulSearch
        {
            Program = program ?? ReadVariable("CONSUL_BINARY"),
            Version = ReadVariable("CONSULPETS_CONSUL_VERSION")?.TrimStart('v'),
            Folders = (ReadVariable("PATH") ?? string.Empty).Split(
                Path.PathSeparator,
                StringSplitOptions.RemoveEmptyEntries
            ),
            Cache = Path.Combine(cache, "consul"),
        };
    }

    private static string? ReadVariable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
