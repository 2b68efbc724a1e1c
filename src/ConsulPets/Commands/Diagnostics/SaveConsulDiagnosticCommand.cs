using System.Management.Automation;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Saves the state and the logs of a pet set to a ZIP file, without secrets.</summary>
[Cmdlet(VerbsData.Save, "ConsulDiagnostic", SupportsShouldProcess = true)]
[OutputType(typeof(ConsulDiagnostic))]
public sealed class SaveConsulDiagnosticCommand : OnePetSetCmdlet
{
    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = ".";

    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected override bool ChangesCluster => false;

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload set) = await OpenPetSetAsync(isReading: true);
        string path = await ResolvePathAsync(Path);
        if (Directory.Exists(path))
        {
            path = System.IO.Path.Combine(
                path,
                FormattableString.Invariant($"{set.Namespace}-{set.Name}-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}.zip")
            );
        }

        string action = $"Save the state and the logs of {set.FullName} to '{path}'";
        if (await ConfirmAsync(action, $"{action}?"))
        {
            cluster = WithProgress(cluster, $"Saving the state of {set.FullName}");
            var store = new EvidenceStore(cluster, defaultTimeout: null, StopToken);
            var saver = new DiagnosticSaver(store, set, new SecretFilter());
            ConsulDiagnostic diagnostic = await saver.SaveAsync(path, Force, Resolver.FindToken());
            if (diagnostic.Missing.Length > 0)
            {
                await WarnAsync(
                    "The file is incomplete. The property Missing, and summary.txt in the file, "
                        + "list what could not be read."
                );
            }

            await WriteAsync(diagnostic);
        }
    }
}
