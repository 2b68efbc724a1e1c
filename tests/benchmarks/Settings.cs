using System.Globalization;
using System.Reflection;

namespace ConsulPets.Benchmarks;

/// <summary>The settings from the command line and the environment.</summary>
internal static class Settings
{
    public static int Runs { get; private set; } = 7;

    /// <summary>The only group to measure. Null for all groups.</summary>
    public static string? OnlyGroup { get; private set; }

    /// <summary>The two images of Consul for the group far.</summary>
    public static string[]? Images { get; private set; }

    public static string? KubeConfig { get; private set; } = FindVariable("CONSULPETS_TEST_KUBECONFIG");

    /// <summary>A folder that is deleted at the end of the run.</summary>
    public static string TempFolder { get; } =
        Path.Combine(Path.GetTempPath(), FormattableString.Invariant($"consulpets-benchmarks-{Environment.ProcessId}"));

    public static string Manifest { get; } = Path.Combine(ReadMetadata("RepositoryRoot"), "ConsulPets.psd1");

    /// <summary>The manifest of the module to compare with.</summary>
    public static string FloorManifest { get; } = ReadMetadata("FloorModule");

    public static string Sandbox { get; } = ReadMetadata("Sandbox");

    /// <summary>The duration of the group 'churn'.</summary>
    public static TimeSpan ChurnDuration { get; private set; } = TimeSpan.FromMinutes(10);

    /// <summary>The compiler for native images.</summary>
    public static string Crossgen2 { get; } =
        ReadMetadata("Crossgen2") + (OperatingSystem.IsWindows() ? ".exe" : string.Empty);

    public static string? Consul { get; } = FindConsul();

    public static void Read(string[] arguments)
    {
        for (int index = 0; index < arguments.Length; index += 2)
        {
            string value =
                index + 1 < arguments.Length
                    ? arguments[index + 1]
                    : throw new ArgumentException($"{arguments[index]} needs a value.");
            switch (arguments[index])
            {
                case "--runs":
                    Runs = Math.Clamp(int.Parse(value, CultureInfo.InvariantCulture), 1, 50);
                    break;
                case "--only":
                    OnlyGroup = value;
                    break;
                case "--images":
                    Images = value.Split(',');
                    break;
                case "--minutes":
                    ChurnDuration = TimeSpan.FromMinutes(
                        Math.Clamp(double.Parse(value, CultureInfo.InvariantCulture), 0.1, 60)
                    );
                    break;
                case "--kubeconfig":
                    KubeConfig = Path.GetFullPath(value);
                    break;
                default:
                    throw new ArgumentException(
                        $"Unknown option: {arguments[index]}. Use --runs N, "
                            + "--only import|first|members|sets|wait|far|snapshot|measure|data|sandbox|catalog|"
                            + "services|churn, "
                            + "--images FIRST,SECOND, --minutes N, or "
                            + "--kubeconfig FILE."
                    );
            }
        }
    }

    private static string ReadMetadata(string key) =>
        typeof(Settings)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .First(attribute => attribute.Key == key)
            .Value!;

    private static string? FindVariable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    // Searches the variable, PATH, and the cache of tests/cluster.
    private static string? FindConsul()
    {
        string cache = Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            ".cache",
            "consulpets",
            "consul"
        );
        IEnumerable<string> onPath = (FindVariable("PATH") ?? string.Empty)
            .Split(Path.PathSeparator)
            .Select(static folder => Path.Combine(folder, "consul"));
        IEnumerable<string> cached = Directory.Exists(cache)
            ? Directory.EnumerateFiles(cache, "consul", SearchOption.AllDirectories)
            : [];
        return FindVariable("CONSULPETS_TEST_CONSUL") ?? onPath.Concat(cached).FirstOrDefault(File.Exists);
    }
}
