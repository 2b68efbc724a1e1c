using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <summary>A command that replaces the Pod template of a pet set.</summary>
public abstract class TemplateCmdlet : OperationCmdlet
{
    private PreparedTemplate? template;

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
        var writer = new OperationWriter(cluster, template)
        {
            ImageChecker = Force ? null : CheckImages(cluster, $"{Terms.Active} {workload.FullName}", AllowsDowngrade),
        };
        return (Request(run) with { TemplateHash = template.Hash, InPlace = !ReplacePods }, writer);
    }

    /// <inheritdoc/>
    private protected sealed override ConsulPetPlan Plan(OperationRequest operation, OperationObservation observation) =>
        OperationPreview.Of(
            operation,
            observation,
            template!.Changes,
            template.PodRevision,
            template.AddsRecoveryToken,
            (string?)template.Backups?.Json["metadata"]!["name"]
        );
}
