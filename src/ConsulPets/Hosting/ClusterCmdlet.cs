using System.Management.Automation;
using System.Security;
using ConsulPets.Completion;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Sessions;
using ConsulPets.Sessions;

namespace ConsulPets.Hosting;

/// <summary>
/// A command that connects to a Kubernetes cluster, and through it to Consul. This class declares the parameters for
/// the location and the token, and <see cref="Resolver"/> interprets them.
/// </summary>
public abstract partial class ClusterCmdlet : AsyncCmdlet
{
    private readonly HashSet<string> checkedColumns = [];
    private readonly Dictionary<string, (PetSetObservation? Set, long Timestamp)> diagnoses = [];
    private Func<ConsulPetsException, Task<ConsulPetsException>>? explainError;
    private string[] commandLineParameters = [];
    private TargetResolver? connectedResolver;
    private PetSetSession? usedDefaultSession;

    /// <summary>Creates the cmdlet.</summary>
    protected ClusterCmdlet() => Resolver = new TargetResolver(this);

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [Alias("ns")]
    [ArgumentCompleter(typeof(NamespaceCompleter))]
    [AllowNull]
    [AllowEmptyString]
    public string? Namespace
    {
        get => Resolver.Namespace;
        set => Resolver.Namespace = value;
    }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ContextCompleter))]
    [OneContext]
    [AllowNull]
    public string? Context
    {
        get => Resolver.Context;
        set => Resolver.Context = value;
    }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [AllowNull]
    public string? KubeConfig
    {
        get => Resolver.KubeConfig;
        set => Resolver.KubeConfig = value;
    }

    [Parameter]
    [SecureText]
    public SecureString? Token
    {
        get => Resolver.Token;
        set => Resolver.Token = value;
    }

    [Parameter]
    [ValidateGateArgument]
    public ConsulSession? Session
    {
        get => Resolver.Session;
        set => Resolver.Session = value;
    }

    [Parameter]
    public SwitchParameter SkipCertificateCheck
    {
        get => Resolver.SkipCertificateCheck;
        set => Resolver.SkipCertificateCheck = value;
    }

    /// <summary>The object that chooses the location and the token of the command.</summary>
    private protected TargetResolver Resolver { get; }

    private protected override CommandScope Location => (connectedResolver ?? Resolver).Location;

    /// <summary>
    /// Refuses an empty location or token, for example from an undefined variable. Objects from the pipeline can have
    /// no location, and are bound later.
    /// </summary>
    protected sealed override void BeginProcessing()
    {
        base.BeginProcessing();
        NumberLiteral.Restore(MyInvocation);
        Resolver.SaveCommandLineLocation();
        commandLineParameters = [.. MyInvocation.BoundParameters.Keys];
        HasScriptBlockArgument = MyInvocation.ExpectingInput && MyInvocation.BoundParameters.Any(IsBoundLater);
        (string Name, object? Value)[] parameters =
        [
            (nameof(Namespace), Namespace),
            (nameof(Context), Context),
            (nameof(KubeConfig), KubeConfig),
            (nameof(Token), Token),
        ];
        string? emptyParameter = Array
            .Find(parameters, parameter => IsBound(parameter.Name) && parameter.Value is null or "")
            .Name;
        if (emptyParameter is not null)
        {
            ConsulPetsException exception = ErrorRecords.InvalidArgument(
                $"The value of -{emptyParameter} is empty.",
                "Specify a value, or omit the parameter.",
                MyInvocation.MyCommand.Name
            );
            Terminate(ErrorRecords.FromException(exception, Location));
        }
        else if (ReferenceEquals(MyInvocation.BoundParameters.GetValueOrDefault("PetSet"), PetSetReference.NamelessRow))
        {
            var exception = new ParameterBindingException("The value of -PetSet is empty. Specify a name.");
            EndWithError(new(exception, "CannotConvertArgumentNoMessage", ErrorCategory.InvalidArgument, null));
        }
        else if (ValidateGateArgumentAttribute.FindError(this) is { } error)
        {
            EndWithError(error);
        }
    }

    /// <summary>Whether an argument takes its value from each input object, as in <c>-From { $_.Caller }</c>.</summary>
    private protected bool HasScriptBlockArgument { get; private set; }

    // A command keeps its default for one input object, even if another terminal switches the context meanwhile.
    private protected sealed override void BeginRecord()
    {
        usedDefaultSession = null;
        PetSetSessions.CheckContext(RunspaceId);
    }

    private protected virtual void Terminate(ErrorRecord error) => EndWithError(error);

    /// <summary>Returns whether a parameter is on the command line, and not from the pipeline.</summary>
    private protected bool WasSpecified(string parameter) => commandLineParameters.Contains(parameter);

    /// <summary>
    /// Refuses -Name together with -PetSet. These are two parameters where an alias would bind another property of the
    /// input, such as the name of a file.
    /// </summary>
    private protected void RequireNameOrPetSet()
    {
        if (IsBound("Name") && WasSpecified("PetSet"))
        {
            throw ErrorRecords.InvalidArgument(
                "The pet set is specified twice, with -Name and with -PetSet.",
                "Omit one of the two parameters.",
                MyInvocation.MyCommand.Name
            );
        }
    }

    /// <summary>Connects to the cluster, and sends the messages of the connection to the command's streams.</summary>
    /// <param name="resolver">The resolver for the location of an input object. Null for the parameters.</param>
    private protected async Task<ClusterConnection> OpenAsync(TargetResolver? resolver = null)
    {
        connectedResolver = resolver ?? Resolver;
        planNotes.Clear();
        await WarnAboutColumnsAsync();
        ClusterConnection cluster = await connectedResolver.ConnectAsync();
        usedDefaultSession ??= connectedResolver.FindDefaultSession();
        cluster = cluster with
        {
            // The host of a test can supply a clock.
            Clock = Host.PrivateData?.BaseObject as TimeProvider ?? TimeProvider.System,
            OnVerbose = LogVerbose,
            OnWarning = Warn,
            OnInformation = Notify,
            OnPlanNote = AddPlanNote,
            OnRepeat = reason => ShowProgress(MyInvocation.MyCommand.Name, reason),
        };
        var checker = new PetSetChecker(cluster) { Diagnoses = diagnoses };
        return cluster with
        {
            FindCause = checker.FindCauseAsync,
            FindUnmanagedCause = (workload, cancellationToken) =>
                new CauseReader(cluster, workload.Set, cancellationToken).FindUnmanagedCauseAsync(workload),
            FindReleaseError = (namespaceName, name, cancellationToken) =>
                new ReleaseFinder(new EvidenceStore(cluster, null, cancellationToken), namespaceName).FindErrorAsync(
                    name
                ),
            FindRisks = (set, operation, cancellationToken) =>
                new CapacityReader(cluster, set).ReadWarningsAsync(operation, cancellationToken),
            OnUsed = set =>
            {
                explainError = error => ExplainSetErrorAsync(set, error);
                if (cluster.Route!.FindWithheldToken(set)?.DescribeReplacement(set) is { } note)
                {
                    AddPlanNote(note);
                }
            },
        };

        Task<ConsulPetsException> ExplainSetErrorAsync(ObservedWorkload set, ConsulPetsException error)
        {
            error = cluster.Route!.FindWithheldToken(set)?.AddExplanation(error, set) ?? error;
            return checker.ExplainAsync(
                error,
                set,
                MyInvocation.MyCommand.Name,
                MyInvocation.BoundParameters.Keys,
                StopToken
            );
        }
    }

    private protected override Task<ConsulPetsException> ExplainAsync(ConsulPetsException error) =>
        explainError?.Invoke(error)
        ?? Task.FromResult(Resolver.TokenWithheldFromAddress?.AddExplanation(error, null) ?? error);

    /// <summary>
    /// Shows the progress of a connection under a name, for example "Rotating the CA of default/consul".
    /// </summary>
    private protected ClusterConnection WithProgress(ClusterConnection cluster, string activity) =>
        cluster with
        {
            OnWaiting = reason => ShowProgress(activity, reason),
            OnWritten = step => LogVerbose($"{activity}: written: {step}"),
        };

    /// <summary>Returns a backup with a location. A mere name means the namespace of the command's pet set.</summary>
    private protected async Task<ConsulBackup?> LocateAsync(ConsulBackup? backup)
    {
        if (backup is { Destination: { } destination, Remote: null })
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"This copy of the backup '{backup.Name}' lacks the settings for its destination.",
                Advice.Run("To get the backup again", $"Get-ConsulBackup -Destination {destination}"),
                backup.Name
            );
        }

        if (backup is not { IsOnlyNamed: true })
        {
            return backup;
        }

        // A saved snapshot has the same name as a backup.
        if (!WasSpecified("Backup"))
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The text '{backup.Name}' from the pipeline can be a file or a backup.",
                "Pipe files from Get-Item, or backups from Get-ConsulBackup.",
                backup.Name
            );
        }

        ClusterConnection cluster = await OpenAsync();
        PetSetReference? petSet = MyInvocation.BoundParameters.Values.OfType<PetSetReference>().FirstOrDefault();
        return backup with
        {
            Namespace = Resolver.ResolveNamespace(cluster, petSet),
            Context = cluster.Api.Connection.Context,
            KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
        };
    }

    /// <summary>Returns whether the command ignores a column that the user can expect it to use.</summary>
    private protected virtual bool IsIgnoredColumn(string column) =>
        MyInvocation.MyCommand.Parameters.ContainsKey(column);

    // PowerShell lists a script block among the arguments at once, but sets its property only for each input object.
    private bool IsBoundLater(KeyValuePair<string, object> argument) =>
        argument.Value is not null
        && GetType().GetProperty(argument.Key) is { } property
        && property.GetValue(this) is null;

    private async Task WarnAboutColumnsAsync()
    {
        IEnumerable<string> columns = FlattenArguments()
            .OfType<PetSetReference>()
            .SelectMany(static row => row.Columns?.Keys ?? []);
        foreach (string column in columns)
        {
            bool isNewColumn = checkedColumns.Add(column);
            if (!isNewColumn || IsBound(column))
            {
                continue;
            }

            if (await OnPipelineThreadAsync(() => IsIgnoredColumn(column)))
            {
                await WarnAsync(
                    $"The column '{column}' is not used. To pass it as a parameter, run the command in ForEach-Object."
                );
            }
        }
    }
}
