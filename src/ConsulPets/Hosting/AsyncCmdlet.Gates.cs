using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <content>
/// Keeps gates closed. A terminating error that nothing catches skips only its statement, so a script would continue
/// after <c>if (-not (Test-ConsulPetSet -Quiet)) { exit 1 }</c>.
/// </content>
public abstract partial class AsyncCmdlet
{
    private bool hasUntestedInput;
    private bool? lastAnswer;

    /// <summary>Whether the output is a Boolean, with which a script decides whether to continue.</summary>
    private protected virtual bool IsGate => false;

    /// <summary>Whether a script relies on the command to stop it.</summary>
    private protected virtual bool IsAssertion => false;

    /// <summary>Writes a nonterminating error. It adds no answer, because two answers would count as true.</summary>
    private protected void WriteInputError(ErrorRecord error)
    {
        hasUntestedInput = true;
        WriteError(error);
    }

    /// <summary>Receives a nonterminating error of an earlier command, whose output is therefore incomplete.</summary>
    private protected virtual void OnMissingInput(AsyncCmdlet source, ErrorId errorId) => hasUntestedInput = true;

    private protected Task AnswerAsync(bool hasPassed) => OnPipelineThreadAsync(() => Answer(hasPassed));

    /// <summary>
    /// Ends the command with a terminating error. If the script does not catch that error, a gate in the pipeline
    /// answers false instead, and an assertion stops the script.
    /// </summary>
    private protected void EndWithError(ErrorRecord error)
    {
        List<object>? laterCommands = IsGate ? [] : CommandStreams.FindLaterCommands(this);
        AsyncCmdlet[] commands = [this, .. laterCommands?.OfType<AsyncCmdlet>() ?? []];
        AsyncCmdlet? gate = Array.Find(commands, static command => command.IsGate && !command.IsAssertion);
        bool canBeAsserted = laterCommands is null || commands.Any(static command => command.IsAssertion);
        if ((gate is null && !canBeAsserted) || IsCaught(error.Exception))
        {
            ThrowTerminatingError(error);
        }

        if (gate is null)
        {
            throw new ScriptStopException(ErrorRecords.WithCommand(error, this));
        }

        hasEnded = true;
        gate.lastAnswer = false;
        WriteError(error);
    }

    private void WriteInputError(ConsulPetsException exception)
    {
        WriteInputError(ErrorRecords.FromException(exception, Location));
        CloseLaterGates(exception.ErrorId);
    }

    // A script that hides the error expects it, and a command such as Where-Object might have dropped that input.
    private void CloseLaterGates(ErrorId errorId)
    {
        if (CommandStreams.AreErrorsHidden(this))
        {
            return;
        }

        List<object> laterCommands = CommandStreams.FindLaterCommands(this) ?? [];
        foreach (
            AsyncCmdlet command in laterCommands.TakeWhile(static later => later is AsyncCmdlet).Cast<AsyncCmdlet>()
        )
        {
            command.OnMissingInput(this, errorId);
        }
    }

    private static bool StopsScript(Exception exception) =>
        exception is PipelineStoppedException or ActionPreferenceStopException or FlowControlException;

    private bool IsCaught(Exception exception)
    {
        bool isCalledByHost = MyInvocation.ScriptLineNumber == 0;
        var wrapper = new CmdletInvocationException(exception.Message, exception);
        return isCalledByHost || (!CommandStreams.AreHandlersInactive(this) && ErrorHandlers.WouldCatch(wrapper));
    }

    // A condition treats any two answers as true.
    private void Answer(bool hasPassed)
    {
        if (IsGate)
        {
            lastAnswer = hasPassed && (lastAnswer ?? true);
        }
    }

    private void WriteLastAnswer()
    {
        if (lastAnswer is { } answer)
        {
            WriteObject(answer && !hasUntestedInput);
        }
    }
}
