using System.Management.Automation;
using ConsulPets.Engine.Sessions;
using ConsulPets.Formatting;
using ConsulPets.Sessions;

namespace ConsulPets.Hosting;

/// <summary>
/// Chooses the kubeconfig, the context, the namespace, the session, the pet sets, and the token of a command. The
/// properties hold the values of the parameters with the same names.
/// </summary>
internal sealed partial class TargetResolver(AsyncCmdlet cmdlet)
{
    private (string? Namespace, string? Context, string? KubeConfig) commandLineLocation;
    private ClusterObject? locationSource;
    private CommandScope? scope;

    /// <summary>An empty text, as from an empty cell of a table, counts as null.</summary>
    public string? Namespace
    {
        get;
        set => field = string.IsNullOrEmpty(value) ? null : value;
    }

    public string? Context { get; set; }

    public string? KubeConfig { get; set; }

    public ConsulSession? Session { get; set; }

    /// <summary>The location that suggested commands must name.</summary>
    public CommandScope Location => scope ?? new(Namespace, Context, KubeConfig);

    /// <summary>Remembers the location on the command line, before PowerShell binds the input objects.</summary>
    public void SaveCommandLineLocation() => commandLineLocation = (Namespace, Context, KubeConfig);

    /// <summary>
    /// Selects the location of an object. Only the cluster can be overridden, as PowerShell does for objects from the
    /// pipeline.
    /// </summary>
    public void UseLocationOf(ClusterObject item)
    {
        locationSource = item;
        Namespace = item.Namespace ?? commandLineLocation.Namespace;
        Context = commandLineLocation.Context ?? item.Context;
        KubeConfig = commandLineLocation.KubeConfig ?? item.KubeConfig;
    }

    /// <summary>Returns a resolver for another location, with the same session and token.</summary>
    public TargetResolver At(DataLocation location)
    {
        var resolver = (TargetResolver)MemberwiseClone();
        resolver.scope = null;
        resolver.Namespace = location.Namespace;
        resolver.Context = location.Context;
        resolver.KubeConfig = location.KubeConfig;
        return resolver;
    }

    /// <summary>Selects the cluster in the columns of a row, unless parameters override them.</summary>
    public void UseClusterOfRow(PetSetReference? row)
    {
        if (row?.Columns is not null)
        {
            Context = commandLineLocation.Context ?? row.Context;
            KubeConfig = commandLineLocation.KubeConfig ?? row.KubeConfig;
        }
    }

    /// <summary>
    /// Returns the specified session, else the default one. Returns null if there is none, or if another cluster or
    /// namespace is specified.
    /// </summary>
    public ConsulSession? FindCurrentSession()
    {
        if (Session is not null)
        {
            return PetSetSessions.Get(Session).ToSession();
        }

        bool hasLocation =
            !string.IsNullOrEmpty(Namespace) || !string.IsNullOrEmpty(Context) || !string.IsNullOrEmpty(KubeConfig);
        return hasLocation ? null : PetSetSessions.FindDefault(cmdlet.RunspaceId)?.ToSession();
    }

    /// <summary>Returns the default session if it chooses the cluster. Otherwise, null.</summary>
    public PetSetSession? FindDefaultSession() =>
        Session is null && FindCurrentSession() is { } session ? PetSetSessions.Get(session) : null;

    /// <summary>Connects to the cluster of the session, else to the cluster that the arguments select.</summary>
    public async Task<ClusterConnection> ConnectAsync()
    {
        UseClusterOfArgument();
        PetSetSession? session = FindCurrentSession() is { } currentSession ? PetSetSessions.Get(currentSession) : null;
        KubernetesConnection connection = session is null
            ? await OpenKubeConfigAsync()
            : await session.OpenAsync(cmdlet.StopToken);
        PetSetSession? specifiedSession = Session is null ? null : session;
        if (specifiedSession is not null)
        {
            await CheckSessionClusterAsync(specifiedSession.ToSession());
        }

        scope = connection.GetCommandScope(Namespace ?? session?.Namespace ?? connection.Namespace);
        ContextText.SetCurrent(connection.Choice.KubeConfig, connection.CurrentContext);
        await WarnAboutSkippedCheckAsync();
        var api = new KubernetesApi(connection) { OnRequest = cmdlet.Trace };
        return new ClusterConnection(api) { Route = CreateRoute(api, specifiedSession) };
    }

    /// <summary>
    /// Returns the namespace of the reference, else -Namespace, else that of the session, else that of the context.
    /// </summary>
    public string ResolveNamespace(ClusterConnection cluster, PetSetReference? reference)
    {
        if (reference is { IsPath: true })
        {
            string? parameter = cmdlet.GetType().GetProperty("Path")?.Name
                ?? cmdlet.GetType().GetProperty("Manifest")?.Name;
            string action = parameter is not null
                ? $"Specify the path with -{parameter}, and the name of the pet set with -PetSet."
                : "Specify the name of a pet set. For a snapshot, use Test-ConsulSnapshot. "
                    + "For a manifest, use ConvertFrom-PetSetManifest.";
            throw new ConsulPetsException(
                ErrorId.PetSetNotFound,
                $"'{reference}' is a path, not a pet set.",
                action,
                reference.Name
            );
        }

        // A row is not an object in a cluster, so parameters override its columns.
        bool isRow = reference?.Columns is not null;
        string? namespaceName = isRow ? commandLineLocation.Namespace : null;
        namespaceName ??= reference?.Namespace ?? Namespace;
        namespaceName ??= FindCurrentSession()?.Namespace ?? cluster.Api.Connection.Namespace;
        SuggestCommandsFor(cluster, namespaceName);

        // The next command in the pipeline must know how the namespace was chosen, even if this command sends nothing
        // to Consul.
        _ = IsDiscoveredNamespace(cluster.Api.Connection, namespaceName);
        return namespaceName;
    }

    /// <summary>Sets the namespace that suggested commands name.</summary>
    public void SuggestCommandsFor(ClusterConnection cluster, string namespaceName) =>
        scope = cluster.Api.Connection.GetCommandScope(namespaceName);

    // PowerShell binds -Context and -KubeConfig from objects in the pipeline. An object that is passed as an argument
    // must reach its own cluster too.
    private void UseClusterOfArgument()
    {
        UseClusterOfRow(cmdlet.MyInvocation.BoundParameters.Values.OfType<PetSetReference>().FirstOrDefault());
        if (!string.IsNullOrEmpty(Context) || !string.IsNullOrEmpty(KubeConfig))
        {
            return;
        }

        foreach ((string name, object value) in cmdlet.MyInvocation.BoundParameters)
        {
            object argument = value is PSObject wrapper ? wrapper.BaseObject : value;
            (string? context, string? kubeConfig) = argument switch
            {
                PetSetReference reference => (reference.Context, reference.KubeConfig),
                ClusterObject source when name != nameof(Session) => (source.Context, source.KubeConfig),
                _ => (null, null),
            };
            if (context is not null || kubeConfig is not null)
            {
                (Context, KubeConfig) = (context, kubeConfig);
                return;
            }
        }
    }

    private async Task<KubernetesConnection> OpenKubeConfigAsync()
    {
        string? file = await ResolveKubeConfigAsync();
        var choice = new ClusterChoice(file, string.IsNullOrEmpty(Context) ? null : Context);
        return await KubernetesConnection.OpenAsync(choice, cmdlet.StopToken);
    }

    // An object from the pipeline brings its cluster along. The session must be in the same one.
    private async Task CheckSessionClusterAsync(ConsulSession session)
    {
        string? file = await ResolveKubeConfigAsync();
        bool isSameContext = string.IsNullOrEmpty(Context) || Context == session.Context;
        bool isSameFile = file is null || file == session.KubeConfig;
        if (isSameContext && isSameFile)
        {
            return;
        }

        throw new ConsulPetsException(
            ErrorId.SessionMismatch,
            FormattableString.Invariant(
                $"Session {session.Id} is in context '{session.Context}', but the command specifies another cluster."
            ),
            "Omit -Session, or omit -Context and -KubeConfig.",
            Context ?? KubeConfig
        );
    }

    private async Task<string?> ResolveKubeConfigAsync() =>
        string.IsNullOrEmpty(KubeConfig) ? null : await cmdlet.ResolvePathAsync(KubeConfig);
}
