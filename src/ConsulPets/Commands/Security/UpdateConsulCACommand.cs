using System.Management.Automation;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Rotates the CA of the Consul servers, without a restart.</summary>
[Cmdlet(VerbsData.Update, "ConsulCA", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.Medium)]
[OutputType(typeof(ConsulServerCertificate))]
public sealed class UpdateConsulCACommand : ChangeCmdlet
{
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CACertificate { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CAKey { get; set; }

    [Parameter]
    public SwitchParameter TrustOnly { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override async Task ProcessAsync()
    {
        PemFile.ValidateCA(CACertificate, CAKey, Resolver.RequirePetSet(PetSet).Name);
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var rotator = new CARotator(WithProgress(cluster, $"Rotating the CA of {target}"), workload, ca)
        {
            TrustOnly = TrustOnly,
            ApplicationsReread = Force,
        };
        (CAObservation observation, Decision<CARotationStep> decision) = await rotator.PlanAsync(StopToken);
        decision.Refusal?.Throw(target);
        string[] notes =
            decision.IsDone && observation.Rotation is null
                ? []
                : [.. ClientAgents.GetNotes(observation, TrustOnly), .. ApplicationCA.GetNotes(observation, TrustOnly)];
        if (!decision.IsDone)
        {
            string headline = observation.Rotation is null ? target : $"{target} (continuing the rotation)";
            string question = $"Rotate the CA of {DescribePetSet(cluster, workload)}? No server restarts.";
            string plan = TableText.FormatPlan(headline, CAOutline.GetSteps(observation, TrustOnly));
            if (!await ConfirmAsync(plan, question, [.. notes, .. MeshClients.GetNotes(observation)], []))
            {
                return;
            }

            await this.RunWithEventsAsync(cluster, workload, () => rotator.RunAsync(StepTimeout, StopToken));
        }

        notes = [.. notes, .. MeshClients.GetNotes(rotator.LastMeshObservation ?? observation)];
        string result = DescribeResult(observation, isUnchanged: decision.IsDone, notes);
        await FinishAsync(result, async () =>
        {
            var reader = new CertificateReader(cluster.Api, workload);
            await WriteAllAsync(await reader.ReadAllAsync(cluster, WriteErrorAsync, StopToken));
        });
    }

    /// <param name="observation">The observation before this run.</param>
    private string DescribeResult(CAObservation observation, bool isUnchanged, string[] notes)
    {
        ObservedWorkload workload = observation.Set.Workload;
        CARotation? rotation = observation.Rotation;
        string target = workload.FullName;
        if (isUnchanged && rotation is null)
        {
            return $"Nothing to do: {target} already uses this CA.";
        }

        if (!TrustOnly)
        {
            return string.Join('\n', [$"Rotated the CA of {target}.", .. notes]);
        }

        string state = rotation is { NewCAIsIssuer: true }
            ? $"The new CA of {target} already issues certificates."
            : DescribeClientSteps(observation);
        string nextStep = Advice.Run("To continue", $"Update-ConsulCA {workload.Name}").Format(Location);
        char separator = notes.Length == 0 ? ' ' : '\n';
        return string.Join(separator, [state, .. notes, nextStep]);
    }

    private static string DescribeClientSteps(CAObservation observation)
    {
        ObservedWorkload workload = observation.Set.Workload;
        CredentialReference bundle = workload.Credentials.CACertificate!;
        string text =
            $"All servers of {workload.FullName} trust both CAs. Copy both certificates to the clients, "
            + $"from the entry '{bundle.Key}' of the {bundle.Kind} '{bundle.Name}'.";
        bool hasFoundMeshPods = observation.Mesh is { Pods.Count: > 0 };
        if (workload.Credentials.IsCAFromChart && !hasFoundMeshPods)
        {
            text += " Restart the Deployments of the Helm release with 'kubectl rollout restart'.";
        }

        return text;
    }
}
