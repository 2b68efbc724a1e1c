using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>A new Pod template that the API server has accepted in a dry run.</summary>
/// <param name="Patch">The merge patch that changes the current template to this one.</param>
/// <param name="Hash">The hash of the template as the API server would store it.</param>
/// <param name="ConfigMap">The ConfigMap to create first; null if the servers keep theirs.</param>
/// <param name="PodRevision">
/// The label <c>controller-revision-hash</c> of Pods that have this template already; null if there can be none.
/// </param>
internal sealed record PreparedTemplate(
    JsonObject Patch,
    string Hash,
    JsonObject? ConfigMap,
    string? PodRevision = null
)
{
    /// <summary>The template as the API server would store it.</summary>
    public JsonElement Template { get; init; }

    /// <summary>Null unless Helm will write the template, and the plan only rehearses its rollout.</summary>
    public Rehearsal? Rehearsal { get; init; }

    /// <summary>The template from which Pods get their files when they try the image and the settings.</summary>
    public JsonElement TrialTemplate => Rehearsal?.TrialTemplate ?? Template;

    /// <summary>The names of the objects that do not exist yet, and that are created before the template.</summary>
    public IReadOnlyList<string> CreatedObjects =>
        Rehearsal?.CreatedObjects ?? [.. new[] { ConfigMap?.Name(), TokenSecret?.Name() }.OfType<string>()];

    /// <inheritdoc cref="ConsulPets.Operations.OperationRequest.ReplacedTemplate"/>
    public string? ReplacedHash { get; init; }

    /// <summary>What a webhook changes in the current template at the first write. Null if nothing.</summary>
    public TemplateMutation? Mutation { get; init; }

    /// <summary>Whether any volume changes, except that of the start guard.</summary>
    public bool ChangesVolumes { get; init; }

    /// <summary>The number of the revision to which an undo returns. Null if it keeps the template.</summary>
    public long? Revision { get; init; }

    /// <inheritdoc cref="ConsulPets.Operations.RolloutChange.SpecifiedKeys"/>
    public IReadOnlyList<SetupKey> SpecifiedKeys { get; init; } = [];

    public string Image => ConsulContainer.Find(Template.GetProperty("spec")).Text("image");

    /// <summary>Whether to add a recovery token first.</summary>
    public bool AddsRecoveryToken { get; init; }

    /// <summary>The new Secret with that token. Null if the servers already mount a Secret for it.</summary>
    public JsonObject? TokenSecret { get; init; }

    /// <summary>Whether something must be written even if no server has to be replaced.</summary>
    public bool HasPreparation => AddsRecoveryToken || BackupCronJob is not null;

    /// <summary>The CronJob that saves and tests backups with the new image. Null if it does not change.</summary>
    public ManifestObject? BackupCronJob { get; init; }
}

/// <summary>What a plan must know about the objects that Helm writes together with a template.</summary>
/// <param name="TrialTemplate">The template with temporary copies of the files that Helm will write.</param>
/// <param name="CreatedObjects">The names of the objects that Helm or its hooks create.</param>
internal sealed record Rehearsal(JsonElement TrialTemplate, IReadOnlyList<string> CreatedObjects);
