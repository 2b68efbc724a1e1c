using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Helm;
using ConsulPets.Engine.Operations;
using ConsulPets.Formatting;
using static System.FormattableString;

namespace ConsulPets.Hosting;

/// <summary>A command that lets Helm change a release. If it is interrupted, the same command continues.</summary>
public abstract class ReleaseCmdlet : ClusterCmdlet
{
    [Parameter(Position = 0)]
    [ArgumentCompleter(typeof(ReleaseCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Name { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? SnapshotPath { get; set; }

    [Parameter]
    public SwitchParameter SkipSnapshot { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    protected override object? ErrorTarget => Name ?? base.ErrorTarget;

    private TimeSpan StepTimeout => TimeSpan.FromSeconds(TimeoutSeconds);

    /// <summary>Finds the release, shows the plan or asks the question, runs it, and reports the result.</summary>
    /// <param name="terms">The words for the change in messages.</param>
    /// <param name="prepare">Returns what Helm will write.</param>
    /// <param name="allowsDataLoss">Whether Helm may delete the servers, and definitions that have objects.</param>
    private protected async Task RunAsync(
        OperationTerms terms,
        Func<ClusterConnection, InstalledRelease, HelmProgram, Task<ReleaseTarget>> prepare,
        bool allowsDataLoss = false
    )
    {
        string helmPath = await OnPipelineThreadAsync(FindHelm);
        ClusterConnection connection = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(connection, null);
        var helm = new HelmProgram(helmPath, connection.Api.Connection, namespaceName);
        string activity = $"{terms.Active} the Helm release {Name}".TrimEnd();
        ClusterConnection cluster = WithProgress(connection, activity);

        // The first plan can only complete an interrupted change of the size.
        for (int round = 0; round < 2; round++)
        {
            if (await FindReleaseAsync(cluster, namespaceName) is not { } release)
            {
                return;
            }

            cluster.OnWaiting?.Invoke("checking what Helm would change");
            var planner = new ReleasePlanner(cluster, release, await prepare(cluster, release, helm))
            {
                Force = Force,
                AllowsDataLoss = allowsDataLoss,
                Saver =
                    release.Servers is null || SkipSnapshot
                        ? null
                        : await CreateSaverAsync(cluster, release.Servers, SnapshotPath),
            };
            ReleasePlan plan = await planner.PlanAsync(StopToken);
            var helmRun = new HelmRun(cluster, plan, helm, planner.Obstacles, StepTimeout);
            if (!await ConfirmAsync(cluster, plan) || !await RunAsync(cluster, plan, helmRun, activity))
            {
                return;
            }

            if (!plan.IsPartial)
            {
                await NotifyAsync(await DescribeResultAsync(cluster, plan, terms, helmRun.Change.Revision));
                return;
            }
        }
    }

    // An alias or a function of the user would also take precedence at the prompt, but only a program can be started.
    private string FindHelm()
    {
        CommandInfo? command = InvokeCommand.GetCommand("helm", CommandTypes.Alias | CommandTypes.Application);
        CommandInfo? program = command is AliasInfo alias ? alias.ResolvedCommand : command;
        return (program as ApplicationInfo)?.Path
            ?? throw HelmProgram.CreateUnusableError("PowerShell finds no program named 'helm'.");
    }

    // Removes what a killed run has left, and what keeps Helm from making a plan. Returns null if the user declines.
    private async Task<InstalledRelease?> FindReleaseAsync(ClusterConnection cluster, string namespaceName)
    {
        InstalledRelease release = await InstalledRelease.FindAsync(cluster, namespaceName, Name, StopToken);
        string name = release.History.Name;
        if (release.MissingServers is { } servers)
        {
            if (!await CreateMissingStatefulSetAsync(cluster, servers.Namespace, servers.Name))
            {
                return null;
            }

            release = await InstalledRelease.FindAsync(cluster, namespaceName, name, StopToken);
        }

        ReleaseHistory history = await new InterruptedHelm(cluster, release).WaitAsync(StepTimeout, StopToken);
        if (history.Newest.IsPending)
        {
            string revision = Invariant($"revision {history.Newest.Number}");
            bool isConfirmed = await ConfirmAsync(
                $"{history.FullName}: mark {revision} of an interrupted run as failed, so that Helm can continue",
                $"Mark {revision} of {history.FullName} as failed? Its Helm was stopped. This changes no other object."
            );
            if (!isConfirmed)
            {
                return null;
            }

            await history.MarkFailedAsync(ReleaseHistory.StoppedReason, StopToken);
        }

        return history == release.History && !history.Newest.IsPending
            ? release
            : await InstalledRelease.FindAsync(cluster, namespaceName, name, StopToken);
    }

    private Task<bool> ConfirmAsync(ClusterConnection cluster, ReleasePlan plan)
    {
        ReleaseHistory history = plan.History;
        string release = $"the Helm release '{history.Name}' {DescribeLocation(cluster, history.Namespace)}";
        string question = plan switch
        {
            { IsPartial: true } => $"First complete the interrupted change of the size of {release}?",
            { Target.RollbackTo: { } revision } => Invariant($"Roll back {release} to revision {revision}?"),
            _ => $"Upgrade {release}?",
        };
        string steps = TableText.FormatPlan($"Helm release {history.FullName}", plan.Steps);
        return ConfirmAsync(steps, question, plan.Notes, plan.Risks);
    }

    private async Task<bool> RunAsync(ClusterConnection cluster, ReleasePlan plan, HelmRun helmRun, string activity)
    {
        if (plan.Servers is not { Workload: var servers })
        {
            await helmRun.RunWithoutServersAsync(StopToken);
            return true;
        }

        var preparer = new RolloutPreparer(cluster, Force);
        var runner = new ReleaseRunner(cluster, plan, helmRun, preparer, StepTimeout)
        {
            CreateRunner = rollout =>
                new OperationProgress(this, activity, rollout.Plan).CreateRunner(cluster, preparer),
            ConfirmRisk = risk => ConfirmAsync(risk, "Continue?", [], [risk]),
            OnFailureWarning = WarnBesideFailure,
        };
        bool hasRun = false;
        await this.RunWithEventsAsync(
            cluster,
            servers,
            async () => hasRun = await runner.RunAsync(StopToken),
            changes: plan.Servers.Rehearsal?.Effect.Summary ?? string.Empty
        );
        return hasRun;
    }

    private async Task<string> DescribeResultAsync(
        ClusterConnection cluster,
        ReleasePlan plan,
        OperationTerms terms,
        long revision
    )
    {
        string result =
            $"{terms.Completed} the Helm release {plan.History.FullName}. "
            + Invariant($"Revision {revision} has {plan.Target.Revision.Chart}.");
        if (plan.Servers?.Rehearsal is not { } rollout)
        {
            return result;
        }

        string applications = await new ClientImpactReader(cluster).DescribeResultAsync(rollout, StopToken);
        return $"{result} The servers run {plan.Servers.Image}.{applications}";
    }
}
