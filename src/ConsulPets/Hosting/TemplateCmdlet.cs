using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <summary>A command that replaces the Pod template of a pet set.</summary>
public abstract class TemplateCmdlet : OperationCmdlet
{
    private PreparedTemplate? template;
    private ConsulPetStep? snapshot;
    private string? test;

    /// <summary>Specifies a server to stop after, when it is a healthy voter with the new template. The same command continues from there.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StopAfter { get; set; }

    /// <summary>Replaces the Pods, even if only the image changes.</summary>
    [Parameter]
    public SwitchParameter ReplacePods { get; set; }

    /// <summary>The differences between the templates.</summary>
    private protected string Changes => string.Join(", ", template!.Changes);

    /// <summary>Whether the new template can have an older version of Consul.</summary>
    private protected virtual bool AllowsDowngrade => false;

    /// <inheritdoc/>
    private protected override string? Hint => test;

    /// <summary>Returns what saves a snapshot before the version changes. Null for no snapshot.</summary>
    private protected virtual Task<UpgradeSaver?> SaverAsync(ClusterConnection cluster, ObservedWorkload workload) => Task.FromResult<UpgradeSaver?>(null);

    /// <summary>Returns the new template.</summary>
    private protected abstract Task<PreparedTemplate> TemplateAsync(TemplatePreparer preparer, ObservedWorkload workload);

    /// <inheritdoc/>
    private protected sealed override async Task<(OperationRequest Operation, OperationWriter Writer)> PrepareAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        string run
    )
    {
        template = await TemplateAsync(new TemplatePreparer(cluster) { AllowDowngrade = Force }, workload);
        string activity = $"{Terms.Active} {workload.FullName}";
        OperationRequest operation = Request(run) with { TemplateHash = template.Hash, Image = template.Image, InPlace = !ReplacePods };
        var writer = new OperationWriter(cluster, template)
        {
            ImageChecker = Force ? null : CheckImages(cluster, activity, AllowsDowngrade),
            VersionGuard = new VersionGuard(cluster, operation, template, Force),
            Saver = await SaverAsync(Show(cluster, activity), workload),
        };
        bool changesVersion = await writer.VersionGuard.CheckAsync(workload, reported: null, StopToken) is { IsPending: true };
        snapshot = changesVersion && writer.Saver is { } saver ? new ConsulPetStep("save a snapshot of", workload.Name, $"to {saver.Place}") : null;
        test =
            changesVersion && operation.Kind == OperationKind.Update
                ? "To try the version with a copy of the data first, run: "
                    + workload.Scope.Cmdlet($"Test-ConsulUpgrade {workload.Name} -Image {template.Image}")
                : null;
        return (operation, writer);
    }

    /// <inheritdoc/>
    private protected sealed override ConsulPetPlan Plan(OperationRequest operation, OperationObservation observation)
    {
        ConsulPetPlan plan = OperationPreview.Of(
            operation,
            observation,
            template!.Changes,
            template.PodRevision,
            template.AddsRecoveryToken,
            (string?)template.Backups?.Json["metadata"]!["name"]
        );
        return snapshot is null ? plan : plan with { Steps = [snapshot, .. plan.Steps] };
    }
}
