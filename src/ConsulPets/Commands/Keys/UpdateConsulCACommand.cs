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
        var rotator = new CARotator(Show(cluster, $"Rotating the CA of {target}"), workload, ca) { TrustOnly = TrustOnly };
        (CAObservation observation, Decision<CAStep> first) = await rotator.PlanAsync(StopToken);
        first.Refusal?.Throw(target);
        string[] notes = first.IsDone && observation.Rotation is null ? [] : [.. ClientAgents.Notes(observation, TrustOnly)];
        if (!first.IsDone)
        {
            string headline = observation.Rotation is null ? target : $"{target} (resuming an interrupted rotation)";
            string question = $"Rotate the CA of {Describe(cluster, workload)}? No server restarts.";
            if (!await ConfirmAsync(TableText.Plan(headline, CAOutline.Of(observation, TrustOnly)), question, notes, []))
            {
                return;
            }

            await this.RecordAsync(cluster, workload, () => rotator.RunAsync(StepTimeout, StopToken));
        }

        await FinishAsync(Result(target, workload, observation.Rotation, isUnchanged: first.IsDone, notes), async () =>
            await WriteAllAsync(await new CertificateReader(cluster.Api, workload).ReadAllAsync(cluster, WriteErrorAsync, StopToken))
        );
    }

    /// <param name="rotation">The rotation that was in progress before this run.</param>
    private string Result(string target, ObservedWorkload workload, CARotation? rotation, bool isUnchanged, string[] notes)
    {
        if (isUnchanged && rotation is null)
        {
            return $"Nothing to do: {target} already uses this CA.";
        }

        if (!TrustOnly)
        {
            return string.Join('\n', [$"Rotated the CA of {target}.", .. notes]);
        }

        CredentialReference trusted = workload.Credentials.CACertificate!;
        string state = rotation is { IsPromoted: true }
            ? $"The new CA of {target} already issues certificates."
            : $"All servers of {target} trust both CAs. Copy both certificates to the clients, from the entry '{trusted.Key}' of the {trusted.Kind} "
                + $"'{trusted.Name}'."
                + (workload.Credentials.IsCAOfChart ? " Restart the Deployments of the Helm release with 'kubectl rollout restart'." : string.Empty);
        return string.Join(notes.Length == 0 ? ' ' : '\n', [state, .. notes, Advice.Run("To continue", $"Update-ConsulCA {workload.Name}").In(Location)]);
    }
}
