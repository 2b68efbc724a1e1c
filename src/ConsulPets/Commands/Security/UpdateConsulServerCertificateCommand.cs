using System.Management.Automation;
using ConsulPets.Engine.Security;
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
        PemFile.ValidateCA(CACertificate, CAKey, Resolver.RequirePetSet(PetSet).Name);
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var rotator = new CertificateRotator(
            WithProgress(cluster, $"Rotating the server certificate of {target}"),
            workload,
            ca
        );
        bool isResumed = await rotator.PlanAsync(StopToken);
        string headline = isResumed ? $"{target} (resuming an interrupted rotation)" : target;
        string action = rotator.OnlyReloads ? "Load the renewed" : "Rotate the";
        string question = $"{action} server certificate of {DescribePetSet(cluster, workload)}? No server restarts.";
        string plan = TableText.FormatPlan(headline, CreateSteps(workload, isResumed || rotator.OnlyReloads));
        if (!await TryChangeAsync(cluster, workload, plan, question, () => rotator.RunAsync(StepTimeout, StopToken)))
        {
            return;
        }

        string completedAction = rotator.OnlyReloads ? "Loaded the renewed" : "Rotated the";
        await FinishAsync($"{completedAction} server certificate of {target}.", async () =>
        {
            var reader = new CertificateReader(cluster.Api, workload);
            await WriteAllAsync(await reader.ReadAllAsync(cluster, WriteErrorAsync, StopToken));
        });
    }

    private static ConsulPetStep[] CreateSteps(ObservedWorkload workload, bool isIssued)
    {
        string reason = workload.Credentials.IsIssuedByChart
            ? "as each 'helm upgrade' does"
            : "so all servers trust each other";
        var issueStep = new ConsulPetStep(
            "write a new certificate to Secret",
            workload.Credentials.ServerCertificate!.Name,
            $"from the same CA, {reason}"
        );
        var loadStep = new ConsulPetStep("load the certificate on all servers of", workload.Name, "without a restart");
        return isIssued ? [loadStep] : [issueStep, loadStep];
    }
}
