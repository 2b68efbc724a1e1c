using k8s;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>The cluster that a user chose.</summary>
/// <param name="KubeConfig">The kubeconfig file; null for the default files.</param>
/// <param name="Context">The context; null for the current one.</param>
internal sealed record ClusterChoice(string? KubeConfig, string? Context)
{
    // One string, so that equal choices share a connection.
    private readonly string environmentFiles = string.Join(
        '\0',
        KubeConfigFiles.ParseList(Environment.GetEnvironmentVariable("KUBECONFIG"), OperatingSystem.IsWindows())
    );

    /// <summary>
    /// The full paths of the specified file, or of those that $KUBECONFIG named at the time of the choice.
    /// </summary>
    public string[] NamedFiles =>
        KubeConfig is { } file
            ? [UserFile.FullPath(file)]
            : environmentFiles.Split('\0', StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>
/// A cluster, an account, and a namespace, from kubeconfig files or from the Pod that this process runs in.
/// </summary>
/// <param name="Context">The name of the context; null for the in-cluster account.</param>
/// <param name="Impersonation">The headers for the key <c>as</c> and the keys that refine it.</param>
/// <param name="OmitsCredentials">
/// Whether the user has credentials that are not used, because the connection is not encrypted.
/// </param>
internal sealed record ClusterAccess(
    ClusterEndpoint Endpoint,
    ICredentialSource Credentials,
    string? Context,
    string Namespace,
    Dictionary<string, string[]> Impersonation,
    bool OmitsCredentials = false
)
{
    /// <summary>The context that the kubeconfig selects by default. Null if there is none.</summary>
    public string? CurrentContext { get; init; }
}

/// <summary>Where kubectl sends a command without options.</summary>
internal sealed record KubeConfigSelection(string Context, string? Server, string Namespace);

/// <summary>
/// Finds and merges kubeconfig files as kubectl does (kubernetes.io, "Organizing Cluster Access Using kubeconfig
/// Files"). The order is: the specified file, the files in $KUBECONFIG, ~/.kube/config, the in-cluster account. Unlike
/// kubectl, it uses the in-cluster account only if nothing else was chosen. The client library's reader is slow,
/// ignores several keys, and confuses names that differ only in case.
/// </summary>
internal static class KubeConfigLoader
{
    private static readonly string[] CredentialKeys =
    [
        "token",
        "tokenFile",
        "username",
        "client-certificate",
        "client-certificate-data",
        "exec",
        "auth-provider",
    ];

    /// <summary>Returns the full paths of the files to read. They need not exist.</summary>
    public static IReadOnlyList<string> GetFiles(ClusterChoice choice) =>
        choice.NamedFiles is { Length: > 0 } namedFiles
            ? namedFiles
            : KubeConfigFiles.FindInHome(OperatingSystem.IsWindows());

    /// <summary>Returns a text that changes whenever one of the files is written.</summary>
    public static string GetStamp(ClusterChoice choice) =>
        string.Join(
            '|',
            GetFiles(choice)
                .SelectMany(WithLinkTarget)
                .Select(static file => FormattableString.Invariant($"{file}@{File.GetLastWriteTimeUtc(file).Ticks}"))
        );

    /// <summary>Reads the current context, without its credentials. Null if the files are empty or broken.</summary>
    public static KubeConfigSelection? ReadSelection(ClusterChoice choice)
    {
        try
        {
            KubeConfigSection[] roots = ReadExistingFiles(choice);
            if (GetNames(roots, "context").Length == 0)
            {
                return null;
            }

            string name = FindCurrentContext(roots) ?? string.Empty;
            KubeConfigSection? context = Find(roots, "context", name, name);
            KubeConfigSection? cluster = Find(roots, "cluster", context?.Text("cluster") ?? string.Empty, name);
            return new KubeConfigSelection(name, cluster?.Text("server"), context?.Text("namespace") ?? "default");
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubeConfigInvalid)
        {
            return null;
        }
    }

    /// <summary>Reads the kubeconfig. A credential plugin runs only with the first request.</summary>
    /// <param name="isInPod">
    /// Whether this process runs in a Pod with an account. By default, the client library finds out.
    /// </param>
    public static ClusterAccess Load(ClusterChoice choice, bool? isInPod = null)
    {
        IReadOnlyList<string> files = GetFiles(choice);
        KubeConfigSection[] roots = ReadExistingFiles(choice);
        if (roots.Length == 0)
        {
            if (choice.NamedFiles.Length > 0 || !(isInPod ?? KubernetesClientConfiguration.IsInCluster()))
            {
                throw CreateNotFoundError(files);
            }

            return choice.Context is null
                ? LoadInCluster()
                : throw CreateContextNotFoundError(choice.Context, [], files);
        }

        string? currentName = FindCurrentContext(roots);
        string name = choice.Context ?? currentName ?? string.Empty;
        KubeConfigSection context = Find(roots, "context", name, name)
            ?? throw CreateContextNotFoundError(name, GetNames(roots, "context"), files);
        KubeConfigSection cluster = GetReferencedSection(roots, context, "cluster");

        // A context needs no user, for example behind `kubectl proxy`.
        KubeConfigSection user = context.Text("user") is null
            ? context with
            {
                Node = [],
            }
            : GetReferencedSection(roots, context, "user");
        var endpoint = ClusterEndpoint.Read(cluster);

        // As in kubectl, credentials need TLS.
        bool isPlainHttp = endpoint.Server.Scheme == Uri.UriSchemeHttp;
        ICredentialSource credentials = KubeConfigUser.ReadCredentials(
            isPlainHttp ? user with { Node = [] } : user,
            cluster
        );
        return new ClusterAccess(
            endpoint,
            credentials,
            name,
            context.Text("namespace") ?? "default",
            KubeConfigUser.ReadImpersonation(user),
            OmitsCredentials: isPlainHttp && user.Keys.Intersect(CredentialKeys).Any()
        )
        {
            CurrentContext = currentName,
        };
    }

    public static IReadOnlyList<string> ReadContextNames(ClusterChoice choice) =>
        GetNames(ReadExistingFiles(choice), "context");

    // kubectl writes through a symbolic link, which does not change the time of the link.
    private static string[] WithLinkTarget(string file)
    {
        try
        {
            return File.Exists(file) && File.ResolveLinkTarget(file, returnFinalTarget: true) is { } target
                ? [file, target.FullName]
                : [file];
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            return [file];
        }
    }

    private static KubeConfigSection[] ReadExistingFiles(ClusterChoice choice) =>
        [.. GetFiles(choice).Where(System.IO.Path.Exists).Select(KubeConfigSection.Read)];

    private static string? FindCurrentContext(KubeConfigSection[] roots) =>
        roots.Select(static root => root.Text("current-context")).OfType<string>().FirstOrDefault();

    private static ClusterAccess LoadInCluster()
    {
        KubernetesClientConfiguration configuration = KubernetesClientConfiguration.InClusterConfig();
        string? name = configuration.Namespace?.Trim();
        var token = new TokenFile("/var/run/secrets/kubernetes.io/serviceaccount/token");
        return new ClusterAccess(
            new ClusterEndpoint(new Uri(configuration.Host), configuration.SslCaCerts),
            new StoredCredentials(null, token, static () => null),
            null,
            string.IsNullOrEmpty(name) ? "default" : name,
            []
        );
    }

    private static string[] GetNames(IEnumerable<KubeConfigSection> roots, string kind) =>
        [
            .. roots
                .SelectMany(root => root.Sections($"{kind}s"))
                .Select(static entry => entry.Text("name"))
                .OfType<string>()
                .Distinct(),
        ];

    // The first file that has the name provides the whole entry.
    private static KubeConfigSection? Find(KubeConfigSection[] roots, string kind, string name, string context)
    {
        KubeConfigSection? section = roots
            .SelectMany(root => root.Sections($"{kind}s"))
            .FirstOrDefault(entry => entry.Text("name") == name);
        if (section is null)
        {
            return null;
        }

        section = section with { Owner = $"{kind} '{name}'", Context = context };
        return section.Section(kind) ?? section with { Node = [] };
    }

    private static KubeConfigSection GetReferencedSection(
        KubeConfigSection[] roots,
        KubeConfigSection context,
        string kind
    )
    {
        string name = context.RequireText(kind);
        if (Find(roots, kind, name, context.Context!) is { } section)
        {
            return section;
        }

        string[] knownNames = GetNames(roots, kind);
        throw context.CreateError(
            $"there is no {kind} '{name}'",
            knownNames.Length > 0
                ? $"Add the {kind}, or change the context to one of these: {string.Join(", ", knownNames)}."
                : null
        );
    }

    private static ConsulPetsException CreateNotFoundError(IReadOnlyList<string> files) =>
        new(
            ErrorId.KubeConfigNotFound,
            $"The kubeconfig file does not exist: {string.Join(", ", files)}.",
            "Specify the file with -KubeConfig or $env:KUBECONFIG. "
                + "Your cluster's provider or administrator can create one.",
            string.Join(System.IO.Path.PathSeparator, files)
        )
        {
            EndsCommand = true,
        };

    private static ConsulPetsException CreateContextNotFoundError(
        string name,
        string[] contexts,
        IReadOnlyList<string> files
    )
    {
        string path = string.Join(System.IO.Path.PathSeparator, files);
        string knownNames = string.Join(", ", contexts);
        return new ConsulPetsException(
            ErrorId.ContextNotFound,
            name.Length == 0
                ? $"The kubeconfig '{path}' has no current context."
                : $"The kubeconfig '{path}' has no context '{name}'.",
            knownNames.Length == 0
                ? "Specify another kubeconfig with -KubeConfig."
                : $"Use -Context to specify one of these: {knownNames}.",
            name
        )
        {
            EndsCommand = true,
        };
    }
}
