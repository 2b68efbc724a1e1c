using System.Collections;
using System.Collections.Concurrent;
using System.Management.Automation;
using System.Management.Automation.Runspaces;

namespace ConsulPets.TestKit;

/// <summary>The output of a script. The errors include the one that ended it.</summary>
public sealed record ShellResult(
    IReadOnlyList<PSObject> Output,
    IReadOnlyList<ErrorRecord> Errors,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> Verbose
)
{
    public dynamic this[int index] => Output[index];

    /// <summary>The ID of the first error, without the cmdlet.</summary>
    public string? ErrorId => Errors.Count == 0 ? null : Errors[0].FullyQualifiedErrorId.Split(',')[0];
}

/// <summary>A PowerShell session in this process, with the built module.</summary>
public sealed partial class Shell : IDisposable
{
    // The first CreateDefault2 of a process caches PowerShell's cmdlets, and then its providers
    // (PSSnapInHelpers.AnalyzePSSnapInAssembly). A call between these two writes gets no provider. In rare cases,
    // sessions that open at the same time also have no drive "/".
    private static readonly Lock OpenLock = new();
    private static readonly ConcurrentBag<Shell> IdleShells = [];

    private readonly Runspace runspace;
    private readonly Dictionary<string, object?> originalVariables = [];

    public Shell(bool import = true, string? kubeConfig = null)
    {
        lock (OpenLock)
        {
            var state = InitialSessionState.CreateDefault2();
            if (OperatingSystem.IsWindows())
            {
                // Without pwsh's configuration, the policy is Restricted, which rejects the module's .ps1xml files.
                state.ExecutionPolicy = Microsoft.PowerShell.ExecutionPolicy.RemoteSigned;
            }

            runspace = RunspaceFactory.CreateRunspace(Host, state);
            runspace.Open();
        }

        Assert.True(HasFileSystem(), "PowerShell opened a session without a file system.");
        KubeConfig = kubeConfig;
        if (import)
        {
            Import(runspace);
        }
    }

    public TestHost Host { get; } = new();

    /// <summary>The kubeconfig file in $kube. If it is null, the commands use the default.</summary>
    public string? KubeConfig { get; private set; }

    /// <summary>
    /// The kubeconfig file for scripts that only read, or null to use <see cref="KubeConfig"/>. Scripts with Test-
    /// commands do not use it, because the suggested commands are for the same account.
    /// </summary>
    public string? ReadingKubeConfig { get; init; }

    /// <summary>
    /// Receives everything that the commands write: the objects with all properties, every stream, and the screen.
    /// </summary>
    public Action<string>? OnShown { get; init; }

    /// <summary>
    /// Returns a session that an earlier test has given back, because opening a session takes longer than most tests
    /// against fakes.
    /// </summary>
    public static Shell RentFromPool(string kubeConfig)
    {
        Shell shell = IdleShells.TryTake(out Shell? idleShell) ? idleShell : new Shell();
        shell.KubeConfig = kubeConfig;
        return shell;
    }

    /// <summary>
    /// Resets the variables, the location, and the host for the next test. A session that is busy or has connections
    /// ends instead.
    /// </summary>
    public void ReturnToPool()
    {
        if (
            runspace.RunspaceAvailability != RunspaceAvailability.Available
            || Run("Get-ConsulSession").Output.Count > 0
        )
        {
            Dispose();
            return;
        }

        // After ResetRunspaceState, some scripts end differently than in a new session.
        foreach ((string name, object? value) in originalVariables)
        {
            runspace.SessionStateProxy.SetVariable(name, value);
        }

        originalVariables.Clear();
        ((ArrayList)runspace.SessionStateProxy.GetVariable("Error")).Clear();
        runspace.SessionStateProxy.Path.SetLocation(Environment.CurrentDirectory);
        Host.Reset();
        IdleShells.Add(this);
    }

    public static void Import(Runspace runspace)
    {
        using var shell = PowerShell.Create(runspace);
        shell
            .AddCommand("Import-Module")
            .AddParameter("Name", Repository.Manifest)
            .AddParameter("ErrorAction", "Stop")
            .Invoke();
    }

    /// <summary>Sets a variable of the session.</summary>
    public void Set(string name, object? value)
    {
        originalVariables.TryAdd(name, runspace.SessionStateProxy.GetVariable(name));
        runspace.SessionStateProxy.SetVariable(name, value);
    }

    /// <summary>Runs a script. $kube contains the parameters for the test cluster.</summary>
    public ShellResult Run(string script, params (string Name, object? Value)[] variables)
    {
        using PowerShell shell = Create(script, variables);
        return Collect(shell);
    }

    /// <summary>Runs a script that must not write an error.</summary>
    public ShellResult Ok(string script, params (string Name, object? Value)[] variables)
    {
        ShellResult result = Run(script, variables);
        if (result.Errors.Count > 0)
        {
            IEnumerable<string> errors = result.Errors.Select(static error =>
                $"{error.FullyQualifiedErrorId}: {error}"
            );
            Assert.Fail($"{script}\n{string.Join('\n', errors)}\n{DescribeStuckSet(result)}");
        }

        return result;
    }

    /// <summary>
    /// Runs a script as a prompt does, and returns the text on the screen. Each step of a plan is one line again.
    /// </summary>
    public string Show(string script, params (string Name, object? Value)[] variables)
    {
        int screenOffset = Host.Screen.Length;
        using PowerShell shell = Create($"{script} | Out-Default", variables);
        Assert.DoesNotContain(Collect(shell, catchesTerminatingError: false).Errors, static error =>
            error.Exception is CommandNotFoundException
        );
        return PlanPattern().Replace(Host.Screen[screenOffset..], plan => UnwrapPlan(plan.Value));
    }

    /// <summary>
    /// Presses Tab once, and returns the offered values. A completer does not wait for a slow cluster, so the first
    /// result can be empty.
    /// </summary>
    public string[] Complete(string line)
    {
        using var shell = PowerShell.Create(runspace);
        return
        [
            .. CommandCompletion
                .CompleteInput(line, line.Length, null, shell)
                .CompletionMatches.Where(static match => match.ResultType == CompletionResultType.ParameterValue)
                .Select(static match => match.CompletionText),
        ];
    }

    /// <summary>Prepares a script, for tests that stop it or read its streams.</summary>
    public PowerShell Create(string script, params (string Name, object? Value)[] variables)
    {
        var shell = PowerShell.Create(runspace);
        string? kubeConfig = ReadingKubeConfig is not null && IsReadOnly(script) ? ReadingKubeConfig : KubeConfig;
        Set("kube", kubeConfig is null ? new Hashtable() : new Hashtable { ["KubeConfig"] = kubeConfig });
        foreach ((string name, object? value) in variables)
        {
            Set(name, value);
        }

        return shell.AddScript(script, useLocalScope: true);
    }

    public void Dispose() => runspace.Dispose();

    // The namespace of a test is deleted with its logs, so the failure must contain them.
    private string DescribeStuckSet(ShellResult result)
    {
        if (result.ErrorId != "WaitTimedOut" || $"{result.Errors[0].TargetObject}".Split('/') is not [var ns, var set])
        {
            return string.Empty;
        }

        string arguments = $"{set} -Namespace {ns} @kube";
        ShellResult facts = Run(
            $"Get-ConsulDiagnostic {arguments}; Get-ConsulPetLog {arguments} -Tail 100 | Out-String -Width 300"
        );
        return string.Join('\n', facts.Output);
    }

    private ShellResult Collect(PowerShell shell, bool catchesTerminatingError = true)
    {
        int screenOffset = Host.Screen.Length;
        PSObject[] output = [];
        var errors = new List<ErrorRecord>();
        try
        {
            output = [.. shell.Invoke()];
        }
        catch (RuntimeException exception) when (catchesTerminatingError)
        {
            errors.Add(exception.ErrorRecord);
        }

        errors.AddRange(shell.Streams.Error);
        var result = new ShellResult(
            output,
            errors,
            [.. shell.Streams.Warning.Select(static warning => warning.Message)],
            [.. shell.Streams.Verbose.Select(static verbose => verbose.Message)]
        );
        OnShown?.Invoke(FormatAllOutput(result, shell.Streams, screenOffset));
        return result;
    }

    private string FormatAllOutput(ShellResult result, PSDataStreams streams, int screenOffset)
    {
        IEnumerable<object?> parts =
        [
            .. result.Output.Select(static item => PSSerializer.Serialize(item, 4)),
            .. result.Errors.SelectMany(GetErrorParts),
            .. result.Warnings,
            .. result.Verbose,
            .. streams.Debug,
            .. streams.Information,
            .. streams.Progress,
            Host.Screen[screenOffset..],
        ];
        return string.Join('\n', parts);
    }

    private static object?[] GetErrorParts(ErrorRecord error) =>
        [error.Exception, error.ErrorDetails, error.TargetObject, error.CategoryInfo, error.InvocationInfo?.Line];

    private static bool IsReadOnly(string script)
    {
        System.Text.RegularExpressions.MatchCollection verbs = ModuleVerbs().Matches(script);
        return verbs.Count > 0 && verbs.All(static verb => verb.Value is "Find" or "Get" or "Wait");
    }

    // Only a single word or a command can be too long for the window.
    private string UnwrapPlan(string plan)
    {
        int columns = Math.Max(80, Host.Columns);
        string[] lines = plan.Split('\n');
        Assert.Empty(
            lines.Where(
                (line, index) =>
                    line.Length >= columns
                    && line.Trim().Contains(' ')
                    && !lines[Math.Max(0, index - 1)].EndsWith("run:", StringComparison.Ordinal)
            )
        );
        return plan.Replace("\n      ", " ", StringComparison.Ordinal);
    }

    [System.Text.RegularExpressions.GeneratedRegex(
        @"What if: .*(\n  .*)*",
        System.Text.RegularExpressions.RegexOptions.CultureInvariant
    )]
    private static partial System.Text.RegularExpressions.Regex PlanPattern();

    // Matches the verbs of the module's commands.
    [System.Text.RegularExpressions.GeneratedRegex(
        @"\b[A-Z][a-z]+(?=-(Consul|StalePet\b))",
        System.Text.RegularExpressions.RegexOptions.CultureInvariant
    )]
    private static partial System.Text.RegularExpressions.Regex ModuleVerbs();

    private bool HasFileSystem() => runspace.SessionStateProxy.Drive.GetAllForProvider("FileSystem").Count > 0;
}
