using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Keys;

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

    protected override async Task ProcessAsync()
    {
        PemFile.ValidateCA(CACertificate, CAKey, RequirePetSet(PetSet).Name);
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var rotator = new CARotator(Show(cluster, $"Rotating the CA of {target}"), workload, ca)
        {
            TrustOnly = TrustOnly,
        };
        (CAObservation observation, Decision<CAStep> first) = await rotator.PlanAsync(StopToken);
        first.Refusal?.Throw(target);
        string[] notes =
            first.IsDone && observation.Rotation is null ? [] : [.. ClientAgents.Notes(observation, TrustOnly)];
        if (!first.IsDone)
        {
            string headline = observation.Rotation is null ? target : $"{target} (continuing the rotation)";
            string question = $"Rotate the CA of {Describe(cluster, workload)}? No server restarts.";
            if (
                !await ConfirmAsync(
                    TableText.Plan(headline, CAOutline.Of(observation, TrustOnly)),
                    question,
                    [.. notes, .. MeshClients.Notes(observation)],
                    []
                )
            )
            {
                return;
            }

            await this.RecordAsync(cluster, workload, () => rotator.RunAsync(StepTimeout, StopToken));
        }

        notes = [.. notes, .. MeshClients.Notes(rotator.WithMesh ?? observation)];
        await FinishAsync(Result(observation, isUnchanged: first.IsDone, notes), async () =>
            await WriteAllAsync(
                await new CertificateReader(cluster.Api, workload).ReadAllAsync(cluster, WriteErrorAsync, StopToken)
            )
        );
    }

    /// <param name="before">The observation before this run.</param>
    private string Result(CAObservation before, bool isUnchanged, string[] notes)
    {
        (ObservedWorkload workload, CARotation? rotation) = (before.Set.Workload, before.Rotation);
        string target = workload.FullName;
        if (isUnchanged && rotation is null)
        {
            return $"Nothing to do: {target} already uses this CA.";
        }

        if (!TrustOnly)
        {
            return string.Join('\n', [$"Rotated the CA of {target}.", .. notes]);
        }

        CredentialReference trusted = workload.Credentials.CACertificate!;
        bool hasUnseenPods = workload.Credentials.IsCAOfChart && before.Mesh is not { Pods.Count: > 0 };
        string state = rotation is { IsPromoted: true }
            ? $"The new CA of {target} already issues certificates."
            : $"All servers of {target} trust both CAs. Copy both certificates to the clients, "
                + $"from the entry '{trusted.Key}' of the {trusted.Kind} '{trusted.Name}'."
                + (
                    hasUnseenPods
                        ? " Restart the Deployments of the Helm release with 'kubectl rollout restart'."
                        : string.Empty
                );
        return string.Join(
            notes.Length == 0 ? ' ' : '\n',
            [state, .. notes, Advice.Run("To continue", $"Update-ConsulCA {workload.Name}").In(Location)]
        );
    }
}
