using System.Management.Automation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Exports pet sets as manifests that can create them again.</summary>
[Cmdlet(VerbsData.Export, "ConsulPetSet", SupportsShouldProcess = true, DefaultParameterSetName = TextSet)]
[OutputType(typeof(string))]
public sealed class ExportConsulPetSetCommand : PetSetListCmdlet
{
    private const string TextSet = "Text";
    private const string FileSet = "File";
    private readonly List<(string Namespace, PetSetExport Set)> exports = [];
    private bool hasWritten;

    [Parameter(Mandatory = true, Position = 1, ParameterSetName = FileSet)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter(ParameterSetName = FileSet)]
    public ManifestLayout Layout { get; set; }

    [Parameter(ParameterSetName = FileSet)]
    public SwitchParameter NoClobber { get; set; }

    [Parameter]
    public SwitchParameter IncludeSecret { get; set; }

    [Parameter]
    public SwitchParameter GitOps { get; set; }

    private protected override bool ChangesCluster => false;

    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(set, IncludeSecret, StopToken);
        var export = PetSetExport.Create(objects, IncludeSecret);
        if (!IncludeSecret && export.DescribePlaintextSecret() is { } problem)
        {
            throw new ConsulPetsException(
                ErrorId.ManifestContainsSecret,
                $"{problem} The export would show it.",
                $"Move the value to a Secret.{OfferSecrets("it")} "
                    + "For how to move a setting of Consul, run: Get-Help Update-ConsulPetSet -Examples",
                set.Name
            );
        }

        if (GitOps)
        {
            IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(set, StopToken);
            export = export.ForGitOps(set, objects, pods);
        }

        foreach (string note in export.Warnings)
        {
            await WarnAsync(note);
        }

        if (export.MissingSecrets.Count > 0)
        {
            string secrets = string.Join(", ", export.MissingSecrets);
            await WarnAsync(
                $"The export of '{set.Namespace}/{set.Name}' does not include the Secrets {secrets}."
                    + OfferSecrets("their values")
            );
        }

        if (ParameterSetName == FileSet)
        {
            exports.Add((set.Namespace, export));
            return;
        }

        // The separator keeps the YAML valid if the user redirects all output to one file.
        string text = ExportedFile.CreateFiles([export], ManifestLayout.File)[0].Text;
        await WriteAsync(hasWritten ? $"---\n{text}" : text);
        hasWritten = true;
    }

    protected override async Task EndAsync()
    {
        if (exports.Count == 0)
        {
            return;
        }

        string[] namespaces = [.. exports.Select(static item => item.Namespace).Distinct()];
        if (namespaces.Length > 1)
        {
            throw new ConsulPetsException(
                ErrorId.ExportNeedsOneNamespace,
                $"Cannot export pet sets from several namespaces ({string.Join(", ", namespaces)}) together, "
                    + "because the manifests contain no namespace.",
                "Export each namespace to its own path.",
                Path
            );
        }

        string path = await ResolvePathAsync(Path);
        PetSetExport[] sets = [.. exports.Select(static item => item.Set)];
        List<(string Path, ExportedFile Content)> files = [];
        foreach (ExportedFile file in ExportedFile.CreateFiles(sets, Layout))
        {
            string filePath = file.Name is null ? path : System.IO.Path.Combine(path, file.Name);
            files.Add((filePath, file));
        }

        string[] paths = [.. files.Select(static file => file.Path)];
        if (NoClobber && paths.FirstOrDefault(File.Exists) is { } existingPath)
        {
            throw new ConsulPetsException(
                ErrorId.ManifestExists,
                $"The file '{existingPath}' already exists.",
                "Specify another path, or omit -NoClobber.",
                existingPath
            );
        }

        string action = $"Write {string.Join(", ", paths)}";
        if (!await ConfirmAsync(action, $"{action}?"))
        {
            return;
        }

        foreach ((string file, ExportedFile content) in files)
        {
            await ManifestFile.WriteAsync(
                file,
                content.Text,
                createsFolder: Layout != ManifestLayout.File,
                content.IsSecret,
                StopToken
            );
            LogVerbose($"written: {file}");
        }
    }

    private string? OfferSecrets(string subject) =>
        GitOps ? null : $" To export {subject} to a file that stays out of version control, add -IncludeSecret.";
}
