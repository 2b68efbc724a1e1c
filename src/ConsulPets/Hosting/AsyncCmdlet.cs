using System.Collections.Concurrent;
using System.Management.Automation;
using System.Management.Automation.Host;
using System.Management.Automation.Runspaces;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using ConsulPets.Engine;
using ConsulPets.Formatting;

namespace ConsulPets.Hosting;

/// <summary>
/// Runs asynchronous code in a cmdlet. PowerShell allows a cmdlet to write and prompt only on the pipeline thread, so
/// this class queues such calls and processes them there until the code ends. Ctrl-C cancels <see cref="StopToken"/>
/// and waits for the code, so that nothing continues behind the prompt.
/// </summary>
public abstract partial class AsyncCmdlet : PSCmdlet, IDisposable
{
    // Created with the cmdlet, because StopProcessing runs on another thread (PowerShell/PowerShell#24620).
    private readonly CancellationTokenSource stopSource = new();
    private readonly ProgressReporter progress;
    private BlockingCollection<Action>? queue;
    private ExceptionDispatchInfo? failure;
    private bool hasEnded;

    // The error that Ctrl-C would hide, because it is not written yet.
    private ConsulPetsException? pendingError;

    /// <summary>Creates the cmdlet.</summary>
    protected AsyncCmdlet() =>
        progress = new ProgressReporter(WriteProgress, text => ProgressLog.Write(this, text), WriteAdvice);

    /// <summary>The token that Ctrl-C cancels.</summary>
    protected internal CancellationToken StopToken => stopSource.Token;

    /// <summary>
    /// Returns the line to print after Ctrl-C, which says what has happened so far. The progress of an operation
    /// replaces it.
    /// </summary>
    internal Func<string?>? DescribeStop { get; set; }

    /// <summary>The target of errors that concern no other object.</summary>
    protected virtual object? ErrorTarget => MyInvocation.MyCommand.Name;

    /// <summary>The ID of the runspace, which separates the sessions of parallel scripts.</summary>
    protected internal Guid RunspaceId { get; private set; }

    /// <summary>Locates the cluster in suggested commands.</summary>
    private protected virtual CommandScope Location => new();

    /// <summary>Whether the lines for the user go to a standard output that is not a terminal.</summary>
    /// <remarks>
    /// Parallel loops have the default host, and jobs have the remote host. Both pass their lines on to the console.
    /// </remarks>
    private protected bool IsCaptured =>
        Host.Name is "ConsoleHost" or "Default Host" or "ServerRemoteHost" && Console.IsOutputRedirected;

    public void Dispose()
    {
        stopSource.Dispose();
        GC.SuppressFinalize(this);
    }

    protected override void BeginProcessing()
    {
        RunspaceId = Runspace.DefaultRunspace?.InstanceId ?? Guid.Empty;
        DebugPrompts.TurnOff(this);
    }

    protected sealed override void ProcessRecord()
    {
        if (hasEnded)
        {
            return;
        }

        if (!MyInvocation.BoundParameters.Values.Any(PetSetRowAttribute.IsBlank))
        {
            if (CollectsInput)
            {
                Collect();
                return;
            }

            BeginRecord();
            Run(ProcessAsync);
        }
        else if (!MyInvocation.ExpectingInput)
        {
            Run(static () =>
                throw ErrorRecords.InvalidArgument(
                    "The column 'Name' is empty.",
                    "Specify the name of a pet set, or remove the row.",
                    "Name"
                )
            );
        }
    }

    /// <summary>Runs on the pipeline thread before the command processes an input object.</summary>
    private protected virtual void BeginRecord() { }

    /// <summary>
    /// Whether <see cref="CollectInput"/> replaces <see cref="ProcessAsync"/>, which changes threads for each object.
    /// </summary>
    private protected virtual bool CollectsInput => false;

    /// <summary>Stores one input object for <see cref="EndAsync"/>. An error ends the command.</summary>
    private protected virtual void CollectInput() { }

    protected sealed override void EndProcessing()
    {
        if (!hasEnded)
        {
            Run(EndAsync);
        }

        WriteLastAnswer();
    }

    protected sealed override void StopProcessing()
    {
        try
        {
            stopSource.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The cmdlet ended at the same moment.
        }
    }

    /// <summary>Processes one input object.</summary>
    protected abstract Task ProcessAsync();

    /// <summary>Runs after the last input object.</summary>
    protected virtual Task EndAsync() => Task.CompletedTask;

    /// <summary>Runs a function on the pipeline thread and returns its result.</summary>
    protected internal Task<T> OnPipelineThreadAsync<T>(Func<T> function)
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        queue!.Add(() =>
        {
            try
            {
                completion.SetResult(function());
            }
            catch (Exception exception)
            {
                completion.SetException(exception);
            }
        });
        return completion.Task;
    }

    /// <summary>Writes an object.</summary>
    protected Task WriteAsync(object value) => OnPipelineThreadAsync(() => WriteObject(value));

    /// <summary>Writes objects.</summary>
    protected Task WriteAllAsync<T>(IEnumerable<T> values) =>
        OnPipelineThreadAsync(() => WriteObject(values, enumerateCollection: true));

    /// <summary>Writes a non-terminating error.</summary>
    protected Task WriteErrorAsync(ConsulPetsException exception) =>
        OnPipelineThreadAsync(() =>
        {
            WriteError(ErrorRecords.FromException(exception, Location));
            CloseLaterGates(exception.ErrorId);
        });

    /// <summary>Writes a warning.</summary>
    protected internal Task WarnAsync(string text) =>
        OnPipelineThreadAsync(() => WriteWarning(PlainText.Sanitize(text)));

    /// <summary>
    /// Writes a line for the user, as Write-Host does: it appears by default and is not part of the output.
    /// </summary>
    protected Task NotifyAsync(string text) => WriteHostTextAsync(PlainText.Sanitize(text));

    /// <summary>
    /// Writes a line about the results. If another program can capture them, the line is ordinary information, which
    /// PowerShell shows only on request.
    /// </summary>
    /// <param name="text">The line.</param>
    /// <param name="isLogged">
    /// Whether a log gets the line with the progress, because a reader would misunderstand the results without it.
    /// </param>
    protected Task InformAsync(string text, bool isLogged = false) =>
        IsCaptured
            ? OnPipelineThreadAsync(() => WriteCapturedInformation(PlainText.Sanitize(text), isLogged))
            : NotifyAsync(text);

    /// <summary>Writes text for the user as it is, with its colors or a runner's logging command.</summary>
    protected Task WriteHostTextAsync(string text) => OnPipelineThreadAsync(() => WriteHostLine(text));

    /// <summary>Asks for confirmation. With -WhatIf, shows the description instead.</summary>
    protected virtual Task<bool> ConfirmAsync(string description, string question) =>
        PromptAsync(() =>
        {
            int width = Math.Max(80, TableCell.GetWindowWidth(Host));
            string plan = TableText.WrapPlan(PlainText.Sanitize(description), width);
            return ShouldProcess(plan, PlainText.Sanitize(question), MyInvocation.MyCommand.Name);
        });

    /// <summary>Runs a function that can ask for confirmation.</summary>
    protected async Task<bool> PromptAsync(Func<bool> prompt)
    {
        try
        {
            return await OnPipelineThreadAsync(prompt);
        }
        catch (Exception exception) when (exception is PSInvalidOperationException or HostException)
        {
            throw ErrorRecords.ConfirmationRequired(exception, ErrorTarget);
        }
    }

    /// <summary>Runs code for one of several objects. An error is written and does not stop the others.</summary>
    protected async Task ReportErrorsAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            pendingError = exception;
            ConsulPetsException explainedError = await ExplainAsync(exception);
            await WriteErrorAsync(explainedError);
            pendingError = null;
        }
    }

    /// <summary>Returns the full path of a file, relative to the current location of PowerShell.</summary>
    protected internal Task<string> ResolvePathAsync(string path) =>
        OnPipelineThreadAsync(() => FilePaths.Resolve(SessionState, path));

    /// <summary>
    /// Returns the full paths of the files that match a wildcard. A path without wildcards does not have to exist.
    /// </summary>
    protected internal Task<string[]> ResolvePathsAsync(string path, bool isLiteral) =>
        OnPipelineThreadAsync(() => FilePaths.Match(SessionState, path, isLiteral));

    /// <summary>Writes a verbose message. Any thread can call this method.</summary>
    protected internal void LogVerbose(string text) => Post(() => WriteVerbose(PlainText.Sanitize(text)));

    /// <summary>Writes a warning. Any thread can call this method.</summary>
    protected internal void Warn(string text) => Post(() => WriteWarning(PlainText.Sanitize(text)));

    /// <summary>
    /// Writes a warning for a command that fails or was stopped. The host gets it if the stream is closed, or if the
    /// warning would replace the command's error. Any thread can call this method.
    /// </summary>
    internal void WarnBesideFailure(string text) =>
        Post(() =>
        {
            bool usesHost = Stopping || CommandStreams.StopsAtWarnings(this);
            Action<string> write = usesHost ? Host.UI.WriteWarningLine : WriteWarning;
            write(PlainText.Sanitize(text));
        });

    /// <summary>Writes a line for the user. Any thread can call this method.</summary>
    protected void Notify(string text) => Post(() => WriteHostLine(PlainText.Sanitize(text)));

    /// <summary>Writes a debug message. Any thread can call this method.</summary>
    protected internal void Trace(string text) => Post(() => WriteDebug(PlainText.Sanitize(text)));

    /// <summary>Shows progress. Any thread can call this method, as often as it likes.</summary>
    protected internal void ShowProgress(string activity, string status, int done = 0, int total = 0) =>
        Post(() =>
        {
            WriteVerbose(PlainText.Sanitize($"{activity}: {status}"));
            progress.Report(PlainText.Sanitize(activity), PlainText.Sanitize(status), done, total);
        });

    /// <summary>Returns an error with its cause, if that can be found.</summary>
    private protected virtual Task<ConsulPetsException> ExplainAsync(ConsulPetsException error) =>
        Task.FromResult(error);

    /// <summary>Returns the values of the bound parameters, with each item of an array as its own value.</summary>
    internal IEnumerable<object> FlattenArguments() =>
        MyInvocation.BoundParameters.Values.SelectMany(static value => value as object[] ?? [value]);

    private protected bool IsBound(string parameter) => MyInvocation.BoundParameters.ContainsKey(parameter);

    private protected bool IsWhatIf() =>
        LanguagePrimitives.IsTrue(
            MyInvocation.BoundParameters.GetValueOrDefault("WhatIf") ?? GetVariableValue("WhatIfPreference")
        );

    /// <summary>Returns whether PowerShell would show the plan of a command whose impact is Medium.</summary>
    private protected bool IsWhatIfOrConfirm()
    {
        if (IsWhatIf())
        {
            return true;
        }

        if (MyInvocation.BoundParameters.TryGetValue("Confirm", out object? confirm))
        {
            return LanguagePrimitives.IsTrue(confirm);
        }

        return ConfirmPreference is ConfirmImpact.Low or ConfirmImpact.Medium;
    }

    private protected ConfirmImpact ConfirmPreference =>
        LanguagePrimitives.TryConvertTo(GetVariableValue("ConfirmPreference"), out ConfirmImpact impact)
            ? impact
            : ConfirmImpact.High;

    // This method loads the engine. If that fails, the caller must be able to end the command.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Task RunInFolderAsync(string folder, Func<Task> body)
    {
        UserFile.CurrentFolder = folder;
        return body();
    }

    private protected Task<bool> OnPipelineThreadAsync(Action action) =>
        OnPipelineThreadAsync(() =>
        {
            action();
            return true;
        });

    private void Collect()
    {
        try
        {
            CollectInput();
        }
        catch (ConsulPetsException exception)
        {
            EndWithError(ErrorRecords.FromException(exception, Location));
        }
    }

    private void Post(Action action)
    {
        try
        {
            queue?.Add(() => RunAndCaptureFailure(action));
        }
        catch (InvalidOperationException)
        {
            // The command has ended. The message came from a call that it no longer waits for.
        }
    }

    // Nothing awaits these actions, so an exception cancels the work, and the cmdlet rethrows it at the end.
    private void RunAndCaptureFailure(Action action)
    {
        try
        {
            action();
        }
        catch (PipelineStoppedException) when (Stopping || stopSource.IsCancellationRequested)
        {
            // A stopped cmdlet can no longer write, even before PowerShell calls StopProcessing.
            stopSource.Cancel();
        }
        catch (Exception exception)
        {
            failure ??= ExceptionDispatchInfo.Capture(exception);
            stopSource.Cancel();
        }
    }

    private void Run(Func<Task> body)
    {
        using var actions = new BlockingCollection<Action>();
        queue = actions;
        DescribeStop = null;
        pendingError = null;
        string folder = SessionState.Path.CurrentFileSystemLocation.ProviderPath;

        // The work runs on the thread pool, so no await needs ConfigureAwait.
        Task work = Task.Run(async () =>
        {
            try
            {
                await RunInFolderAsync(folder, body);
            }
            catch (ConsulPetsException exception)
            {
                pendingError = exception;
                ConsulPetsException explainedError = await ExplainAsync(exception);
                ExceptionDispatchInfo.Throw(explainedError);
            }
            finally
            {
                actions.CompleteAdding();
            }
        });
        while (!actions.IsCompleted)
        {
            if (actions.TryTake(out Action? action, ProgressReporter.RefreshInterval))
            {
                action();
            }

            if (!stopSource.IsCancellationRequested)
            {
                RunAndCaptureFailure(progress.Refresh);
            }
        }

        queue = null;
        Finish(work);
    }

    private void Finish(Task work)
    {
        string? stopMessage = progress.StopMessage ?? DescribeStop?.Invoke();
        try
        {
            if (!Stopping && !stopSource.IsCancellationRequested)
            {
                progress.Complete();
            }

            work.GetAwaiter().GetResult();
            failure?.Throw();
        }
        catch (Exception exception) when (Stopping || IsCancellation(exception))
        {
            failure?.Throw();

            // The error stream is closed, but the host still accepts text.
            if (Stopping && pendingError is not null)
            {
                Host.UI.WriteErrorLine(PlainText.Sanitize($"{MyInvocation.MyCommand.Name}: {pendingError.Message}"));
            }

            if (stopMessage is not null)
            {
                Host.UI.WriteLine(PlainText.Sanitize(stopMessage));
            }

            throw new PipelineStoppedException();
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            WriteInputError(exception);
        }
        catch (ConsulPetsException exception)
        {
            EndWithError(ErrorRecords.FromException(exception, Location));
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            WriteInputError(ErrorRecords.ConnectionLost(exception, ErrorTarget));
        }
        catch (Exception exception) when (IsGate && !StopsScript(exception) && !IsCaught(exception))
        {
            EndWithError(ErrorRecords.FromException(exception, Location, ErrorTarget));
        }
    }

    private bool IsCancellation(Exception exception) =>
        stopSource.IsCancellationRequested && exception is OperationCanceledException or PipelineStoppedException;

    private void WriteCapturedInformation(string text, bool isLogged)
    {
        WriteInformation(text, []);
        if (isLogged && CommandStreams.GetInformationPreference(this) == ActionPreference.SilentlyContinue)
        {
            ProgressLog.Write(this, text);
        }
    }

    // Without a terminal, the log has the whole status.
    private void WriteAdvice(string text)
    {
        if (!IsCaptured)
        {
            WriteHostLine(text);
        }
    }

    private void WriteHostLine(string text) =>
        WriteInformation(new HostInformationMessage { Message = text }, ["PSHOST"]);
}
