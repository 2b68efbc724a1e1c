using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Requests and observations for the plans of operations.</summary>
public abstract class PreviewTest
{
    private protected static readonly OperationRequest Update = Given.Request(OperationKind.Update) with
    {
        TemplateHash = "template-2",
    };

    private protected static OperationObservation Observe(PetSetObservation? set = null, int minQuorum = 2) =>
        new()
        {
            Set = set ?? Given.Healthy(),
            TemplateHash = "template-1",
            Autopilot = new AutopilotSettings(minQuorum, TimeSpan.FromSeconds(10)),
        };

    private protected static string[] Plan(
        OperationRequest operation,
        OperationObservation observation,
        string? updatedRevision = null
    ) =>
        [
            .. OperationPreview
                .CreatePlan(operation, observation, "", updatedRevision)
                .Steps.Select(static step => $"{step.Action} {step.Target}"),
        ];

    private protected static OperationState Unfinished(OperationKind kind, OperationObservation observation) =>
        Given.State(kind, observation.Shape, run: "earlier");
}
