using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Services;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>Finds out why a service or a Pod is missing from Consul, unhealthy, or denied.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulService", DefaultParameterSetName = nameof(Name))]
[OutputType(typeof(ConsulPetSetCheck), typeof(bool))]
public sealed partial class TestConsulServiceCommand : ClusterCmdlet
{
    private string? currentName;
    private int inputCount;
    private bool hasResults;
    private bool hasFailed;

    // The values are checked later. If PowerShell refused one from the pipeline, -Quiet would not count it.
    [Parameter(
        Position = 0,
        ParameterSetName = nameof(Name),
        ValueFromPipeline = true,
        ValueFromPipelineByPropertyName = true
    )]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    [AllowEmptyString]
    [SupportsWildcards]
    public string[]? Name { get; set; }

    [Parameter(Mandatory = true, ParameterSetName = nameof(Pod), ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PodCompleter))]
    [AllowEmptyString]
    [AllowNull]
    public string? Pod { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    public string? From { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(IsGateArgument = true)]
    public PetSetReference? PetSet
    {
        get;
        set => field = PetSetRowAttribute.IgnoreEmptyCell(value);
    }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public PSObject? InputObject { get; set; }

    protected override object? ErrorTarget => currentName ?? Pod ?? InputObject?.BaseObject;

    private protected override bool IsGate => Quiet;

    protected override async Task ProcessAsync()
    {
        inputCount++;
        ServiceRow? row = InputObject is null ? null : new ServiceRow(InputObject, inputCount);
        bool hasSubject = WasSpecified(nameof(Name)) || WasSpecified(nameof(Pod));
        if (row is { IsBlank: true } && (!hasSubject || HasScriptBlockArgument))
        {
            return;
        }

        questionsOfInput.Clear();
        callerPod = ReadArgument(nameof(FromPod), FromPod, row);
        foreach (string? name in GetNames(row, hasSubject))
        {
            currentName = name;
            await ProcessSubjectAsync(row, hasSubject);
        }
    }

    private async Task ProcessSubjectAsync(ServiceRow? row, bool hasSubject)
    {
        ServiceArgument? subject = null;
        ServiceArgument? caller = ReadArgument(nameof(From), From, row);
        try
        {
            if (row is not null)
            {
                UseLocationOfRow(row);
                row.RequireReadableHeaders(WasSpecified);
            }
            (subject, bool isPod) = row is null || hasSubject ? ReadSpecifiedSubject(row) : row.ReadSubject();
            if (!WasSpecified(nameof(PetSet)))
            {
                row?.RefuseAddress();
            }

            if (!IsNewQuestion(subject, caller, row))
            {
                return;
            }

            bool hasCaller = caller is not null || callerPod is not null;
            if (!isPod && subject.ParsePattern(hasCaller) is { } pattern)
            {
                await CheckMatchesAsync(pattern, caller, row);
            }
            else
            {
                await CheckAsync(subject, isPod, caller, row);
            }
        }
        catch (ConsulPetsException exception)
        {
            await ReportErrorAsync(exception, subject, caller);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            await ReportErrorAsync(ErrorRecords.ConnectionLost(exception, ErrorTarget), subject, caller);
        }
    }

    protected override Task EndAsync() => AnswerAsync(hasResults && !hasFailed);

    private ServiceArgument? ReadArgument(string parameter, string? value, ServiceRow? row) =>
        WasSpecified(parameter) ? CreateArgument(parameter, value) : row?.ReadCell(parameter);

    private ServiceArgument CreateArgument(string parameter, string? value) =>
        new(value, $"-{parameter}", EndsCommand: parameter != nameof(Name) || !HasSeveralNames);

    private (ServiceArgument Subject, bool IsPod) ReadSpecifiedSubject(ServiceRow? row)
    {
        if (row is { HasOptionalColumn: false } && !HasScriptBlockArgument)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "The input from the pipeline is not used, because -Name or -Pod is specified.",
                "Omit the parameter, or pipe rows with the column From, FromPod, or PetSet.",
                InputObject
            );
        }

        bool isPod = WasSpecified(nameof(Pod));
        return (isPod ? CreateArgument(nameof(Pod), Pod) : CreateArgument(nameof(Name), currentName), isPod);
    }

    private async Task CheckAsync(ServiceArgument subject, bool isPod, ServiceArgument? caller, ServiceRow? row)
    {
        string? name = isPod ? null : subject.ParseService();
        ServiceSource? source = caller?.ParseSource();

        ClusterConnection cluster = await OpenAsync();
        CommandMemory memory = CommandMemory.GetOrCreate(
            (Resolver.GetCommandCache(cluster, PetSet), subject.Text, isPod, caller?.Text)
        );
        using var readAhead = new ReadAhead(memory.Reads, StopToken);
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        NamedPod? pod = isPod ? subject.ParsePod(set.Namespace) : null;
        var checker = new ServiceChecker(cluster, set, StopToken) { Traffic = CreateTrafficRequest(set) };
        if (row is not null && source is null)
        {
            await RefuseOverlookedCallerAsync(new ServiceChecker(cluster, set, StopToken), row);
        }

        IReadOnlyList<ConsulPetSetCheck> checks = await checker.RunAsync(name, pod, source);
        await WriteResultsAsync(checks, name ?? pod!.FullName, source);
    }

    private async Task WriteResultsAsync(IReadOnlyList<ConsulPetSetCheck> checks, string service, ServiceSource? source)
    {
        hasResults = true;
        hasFailed |= !PetSetChecks.IsSuccess(checks);
        if (!Quiet)
        {
            await WriteAllAsync(checks.Select(check => WithServiceColumns(check, service, source?.ToString())));
        }
    }

    // PowerShell keeps the spaces around a value, and binds no column of a row that is passed as an argument.
    private void UseLocationOfRow(ServiceRow row)
    {
        Namespace = ReadValue(nameof(Namespace), Namespace) ?? row.ReadCell("ns")?.Text;
        Context = ReadValue(nameof(Context), Context);
        KubeConfig = ReadValue(nameof(KubeConfig), KubeConfig);
        bool isObject = PetSet is { Text: null } or { Columns: not null };
        if (!isObject && !WasSpecified(nameof(PetSet)))
        {
            PetSet = row.ReadCell(nameof(PetSet))?.ParsePetSet();
        }

        string? ReadValue(string parameter, string? value) =>
            WasSpecified(parameter) ? value : row.ReadCell(parameter)?.Text;
    }

    private static async Task RefuseOverlookedCallerAsync(ServiceChecker checker, ServiceRow row)
    {
        foreach (string column in row.FindPossibleCallerColumns())
        {
            IReadOnlyList<ConsulPetSetCheck> checks = await checker.RunAsync(row.ReadCell(column)!.Text, null, null);
            bool hasInstances = checks.Any(static check =>
                check
                    is {
                        Name: nameof(ServiceCheckName.Health),
                        Result: not (CheckResult.Skipped or CheckResult.Unknown)
                    }
            );
            if (hasInstances)
            {
                throw row.CreateCallerError(column);
            }
        }
    }

    private async Task ReportErrorAsync(ConsulPetsException error, ServiceArgument? subject, ServiceArgument? caller)
    {
        hasFailed = true;
        List<object>? laterCommands = await OnPipelineThreadAsync(() => CommandStreams.FindLaterCommands(this));
        bool isAsserted = laterCommands is null || laterCommands.OfType<AssertConsulPetSetCommand>().Any();

        // A terminating error ends only the statement, so a script would continue after its gate.
        bool answersFalse = Quiet && (MyInvocation.ExpectingInput || error.ErrorId == ErrorId.InvalidArgument);
        if (error.EndsCommand && !answersFalse && !isAsserted)
        {
            throw error;
        }

        // The explanation can quote a log.
        string reportDetail = PlainText.Sanitize($"{error.Message} {error.Advice.Format(Location)}");
        error = await ExplainAsync(error);
        await WriteErrorAsync(error);

        // Otherwise, the results of the other input would look complete.
        bool hasOtherInput = MyInvocation.ExpectingInput || HasSeveralNames || hasResults;
        bool needsResult = isAsserted || hasOtherInput || error.ErrorId == ErrorId.InvalidArgument;
        if (needsResult && !Quiet)
        {
            var check = new ConsulPetSetCheck
            {
                Name = "Input",
                Result = CheckResult.Failed,
                Detail = PlainText.Sanitize($"{error.Message} {error.Advice.Format(Location)}"),
                ReportDetail = reportDetail,
                PetSet = PetSet?.Name ?? string.Empty,
                Namespace = PetSet?.Namespace ?? Namespace,
                Context = Context,
                KubeConfig = KubeConfig,
            };
            await WriteAsync(WithServiceColumns(check, subject?.Text ?? string.Empty, caller?.Text));
        }
    }

    private static PSObject WithServiceColumns(ConsulPetSetCheck check, string service, string? caller)
    {
        var item = PSObject.AsPSObject(check);
        item.TypeNames.Insert(0, $"{typeof(ConsulPetSetCheck).FullName}#Service");
        item.Properties.Add(new PSNoteProperty("Service", PlainText.Sanitize(service)));
        item.Properties.Add(new PSNoteProperty(nameof(From), caller is null ? null : PlainText.Sanitize(caller)));
        return item;
    }
}
