using System.Collections.Concurrent;
using System.Management.Automation;
using System.Reflection;
using System.Text.Json;
using ConsulPets.Backups;
using ConsulPets.Engine.Backups;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <content>Collects the notes and the warnings of a plan, and asks for confirmation.</content>
public abstract partial class ClusterCmdlet
{
    private readonly ConcurrentQueue<string> planNotes = [];

    /// <summary>False if the command writes only files.</summary>
    private protected virtual bool ChangesCluster => true;

    /// <summary>
    /// A sentence if the command changes the cluster of the default session, although the user has switched the context
    /// since. Otherwise, null.
    /// </summary>
    private protected string? ContextSwitch =>
        ChangesCluster ? usedDefaultSession?.InitialContext.DescribeSwitch() : null;

    /// <summary>
    /// Reports what is worth knowing but not wrong, such as a check that was not possible: as a verbose message, and
    /// below the plan.
    /// </summary>
    private protected void AddPlanNote(string text)
    {
        if (!planNotes.Contains(text))
        {
            LogVerbose(text);
            planNotes.Enqueue(text);
        }
    }

    /// <summary>
    /// Warns about a version in place of an image. This is no error, because a node can have an image with such a name.
    /// </summary>
    private protected async Task WarnAboutBareVersionAsync(string image, string currentImage)
    {
        if (ImageRules.DescribeBareVersion(image, currentImage) is { } warning)
        {
            await WarnAsync(warning);
        }
    }

    protected sealed override Task<bool> ConfirmAsync(string description, string question) =>
        ConfirmAsync(description, question, [], []);

    /// <summary>
    /// Asks for confirmation, with notes below the plan and the question. A script sees neither, so the warnings are
    /// written too.
    /// </summary>
    private protected async Task<bool> ConfirmAsync(
        string plan,
        string question,
        IEnumerable<string> notes,
        IReadOnlyList<string> warnings
    )
    {
        string? contextSwitch = ContextSwitch;
        IEnumerable<string> lines = notes.Concat(planNotes).Concat(warnings).Append(contextSwitch).OfType<string>();
        string footer = string.Concat(lines.Select(static line => $"\n  {line}"));
        if (!await base.ConfirmAsync(plan + footer, question + footer))
        {
            return false;
        }

        if (contextSwitch is not null && !await ConfirmAsHighImpactAsync(question + footer))
        {
            return false;
        }

        foreach (string warning in warnings)
        {
            await WarnAsync(warning);
        }

        return true;
    }

    // Asks if PowerShell has not asked, but would have for a command with a high impact.
    private Task<bool> ConfirmAsHighImpactAsync(string question) =>
        PromptAsync(() =>
        {
            bool hasHighImpact = GetType().GetCustomAttribute<CmdletAttribute>()!.ConfirmImpact == ConfirmImpact.High;
            bool isDecided = hasHighImpact || IsBound("Confirm") || ConfirmPreference != ConfirmImpact.High;
            return isDecided || ShouldContinue(PlainText.Sanitize(question), MyInvocation.MyCommand.Name);
        });

    /// <summary>
    /// Shows the plan or asks the question, and then runs a change between two Events. Returns false if the change did
    /// not run.
    /// </summary>
    private protected async Task<bool> TryChangeAsync(
        ClusterConnection cluster,
        ObservedWorkload set,
        string plan,
        string question,
        Func<Task> change
    )
    {
        bool isConfirmed = await ConfirmAsync(plan, question);
        if (isConfirmed)
        {
            await this.RunWithEventsAsync(cluster, set, change);
        }
        return isConfirmed;
    }

    /// <summary>Returns the namespace and the context as part of a sentence.</summary>
    private protected static string DescribeLocation(ClusterConnection cluster, string namespaceName)
    {
        string? context = cluster.Api.Connection.Context;
        string location = $"in namespace '{namespaceName}'";
        return context is null ? location : $"{location} of context '{context}'";
    }

    /// <summary>Returns a pet set with its namespace and context, as part of a question.</summary>
    private protected static string DescribePetSet(ClusterConnection cluster, ObservedWorkload set) =>
        $"pet set '{set.Name}' {DescribeLocation(cluster, set.Namespace)}";

    /// <summary>Returns a sentence for a prompt if the leader is among the servers.</summary>
    private protected static string DescribeLeader(OperationObservation observation, IEnumerable<string> servers) =>
        observation.Set.FindLeaderName() is { } leader && servers.Contains(leader, StringComparer.Ordinal)
            ? $" The leader is {leader}."
            : string.Empty;

    /// <summary>Returns the last line of a plan that puts data at risk: the age of the newest backup.</summary>
    private protected async Task<string> DescribeBackupsAsync(
        ClusterConnection cluster,
        string namespaceName,
        string set
    )
    {
        try
        {
            IReadOnlyList<ObservedBackups> backupsBySet = await new BackupReader(cluster.Api).ReadAsync(
                namespaceName,
                set,
                StopToken
            );
            return backupsBySet is [{ } backups]
                ? $"\n  {backups.DescribeNewest(DateTimeOffset.UtcNow)}"
                : "\n  Scheduled backups are not enabled.";
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return $"\n  Cannot read the backups. {exception.Message}";
        }
    }

    /// <summary>
    /// Refuses a change that a GitOps controller would revert. Returns a warning instead if the controller only might
    /// revert the change, or with -Force.
    /// </summary>
    private protected async Task<string[]> CheckControllerAsync(
        ClusterConnection cluster,
        ObservedWorkload set,
        IReadOnlyList<string> writes,
        bool force
    )
    {
        Result<GitOpsController> controller =
            writes.Count == 0
                ? new Result<GitOpsController>(ObservedFailure.NotApplicable)
                : await new GitOpsReader(cluster.Api).FindAsync(set, StopToken);
        if (GitOpsRules.FindUncheckedNote(set.Name, controller, writes) is { } planNote)
        {
            AddPlanNote(planNote);
        }

        return controller.TryGet(out GitOpsController? knownController, out _)
            ? CheckController(set.Name, set.FullName, set.Scope, knownController, writes, force)
            : [];
    }

    /// <summary>
    /// Does the same for the backup CronJob. It is rarely in Git, so the plan does not mention a missing permission.
    /// </summary>
    /// <param name="cronJob">The CronJob. Null if the command does not change an existing one.</param>
    private protected async Task<string[]> CheckControllerAsync(
        ClusterConnection cluster,
        JsonElement? cronJob,
        string write,
        bool force
    )
    {
        if (cronJob is not { } item)
        {
            return [];
        }

        Result<GitOpsController> lookup = await new GitOpsReader(cluster.Api).FindAsync("CronJob", item, StopToken);
        if (!lookup.TryGet(out GitOpsController? controller, out _))
        {
            return [];
        }

        CommandScope scope = cluster.Api.Connection.GetCommandScope(item.Namespace());
        return CheckController(item.Name(), $"{item.Namespace()}/{item.Name()}", scope, controller, [write], force);
    }

    private static string[] CheckController(
        string name,
        string target,
        CommandScope scope,
        GitOpsController controller,
        IReadOnlyList<string> writes,
        bool force
    )
    {
        if (!force && GitOpsRules.CheckWrites(name, scope, controller, writes) is { } refusal)
        {
            throw refusal.ToException(target);
        }

        string? warning = GitOpsRules.FindWarning(scope, controller, writes);
        return warning is null ? [] : [warning];
    }
}
