using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Rotates the certificate of the Consul servers, without a restart.</summary>
[Cmdlet(
    VerbsData.Update,
    "ConsulServerCertificate",
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.Medium
)]
[OutputType(typeof(ConsulServerCertificate))]
public sealed class UpdateConsulServerCertificateCommand : ChangeCmdlet
{
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CACertificate { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CAKey { get; set; }

    protected override async Task ProcessAsync()
    {
        PemFile.ValidateCA(CACertificate, CAKey, RequirePetSet(PetSet).Name);
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var rotator = new CertificateRotator(
            Show(cluster, $"Rotating the server certificate of {target}"),
            workload,
            ca
        );
        bool isResumed = await rotator.PlanAsync(StopToken);
        string headline = isResumed ? $"{target} (resuming an interrupted rotation)" : target;
        string question =
            $"{(rotator.OnlyReloads ? "Load the renewed" : "Rotate the")} server certificate of "
            + $"{Describe(cluster, workload)}? No server restarts.";
        if (
            !await TryChangeAsync(
                cluster,
                workload,
                TableText.Plan(headline, Steps(workload, isResumed || rotator.OnlyReloads)),
                question,
                () => rotator.RunAsync(StepTimeout, StopToken)
            )
        )
        {
            return;
        }

        await FinishAsync(
            $"{(rotator.OnlyReloads ? "Loaded the renewed" : "Rotated the")} server certificate of {target}.",
            async () =>
                await WriteAllAsync(
                    await new CertificateReader(cluster.Api, workload).ReadAllAsync(cluster, WriteErrorAsync, StopToken)
                )
        );
    }

    private static ConsulPetStep[] Steps(ObservedWorkload workload, bool isIssued)
    {
        string source = workload.Credentials.IsIssuedByChart
            ? "as each 'helm upgrade' does"
            : "so all servers trust each other";
        var issue = new ConsulPetStep(
            "write a new certificate to Secret",
            workload.Credentials.ServerCertificate!.Name,
            $"from the same CA, {source}"
        );
        var load = new ConsulPetStep("load the certificate on all servers of", workload.Name, "without a restart");
        return isIssued ? [load] : [issue, load];
    }
}
