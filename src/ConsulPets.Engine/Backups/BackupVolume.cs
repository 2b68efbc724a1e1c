using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Reads the volume with the backups of a set through a temporary Pod. The set need not exist anymore.
/// </summary>
internal sealed class BackupVolume(ClusterConnection cluster, string namespaceName, string setName)
{
    // The argument is the destination. The script destination.sh keeps the lists of its uploads on the volume.
    private const string ListScript = $"""
        cd {BackupManifest.Folder}; for file in *.snap; do [ ! -f "$file" ] || echo "$file $(wc -c <"$file")"; done
        for file in *.snap; do [ ! -e "$file.keep" ] || echo "before a loss: $file"; done
        echo uploaded: $(cat .upload-$(echo "$1" | md5sum | cut -c 1-8)-* 2>/dev/null)
        """;

    private readonly KubernetesApi api = cluster.Api;

    /// <summary>Returns all backups, with the newest first.</summary>
    /// <exception cref="ConsulPetsException">
    /// BackupNotEnabled, WaitTimedOut, PodCommandFailed, KubernetesForbidden, and others.
    /// </exception>
    public async Task<IReadOnlyList<ConsulBackup>> ListAsync(
        BackupDestination? destination,
        CancellationToken cancellationToken
    )
    {
        using var output = new MemoryStream();
        await RunAsync(
            ["sh", "-c", ListScript.ReplaceLineEndings("\n"), "sh", destination?.Path ?? "none"],
            output,
            cancellationToken
        );
        string files = Encoding
            .UTF8.GetString(output.ToArray())
            .Replace($"{setName}-", string.Empty, StringComparison.Ordinal);
        BackupReport report = BackupReport.Parse($"{files}done", setName)!;
        return
        [
            .. report.Backups.Select(backup =>
                BackupReader.WithLocation(backup, api, namespaceName) with
                {
                    IsUploaded = BackupReport.IsUploaded(backup, [report]),
                }
            ),
        ];
    }

    /// <summary>
    /// Copies a file to a stream. The caller must verify it, because the connection can end too early.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// BackupNotEnabled, WaitTimedOut, PodCommandFailed, KubernetesForbidden, and others.
    /// </exception>
    public Task CopyToAsync(string file, Stream output, CancellationToken cancellationToken) =>
        RunAsync(["cat", $"{BackupManifest.Folder}/{file}"], output, cancellationToken);

    private async Task RunAsync(string[] command, Stream output, CancellationToken cancellationToken)
    {
        JsonObject pod = await BuildPodAsync(cancellationToken);
        await OutputPod.RunAsync(cluster, pod, command, output, CreateNotStartedError, cancellationToken);
    }

    private ConsulPetsException CreateNotStartedError(string state) =>
        new(
            ErrorId.WaitTimedOut,
            $"Cannot read the backups of '{setName}', because the Pod that mounts their volume does not start: "
                + $"{state.TrimEnd('.')}.",
            "If a backup is running, wait until it has finished. Otherwise, fix the reported problem. Then retry.",
            $"{namespaceName}/{setName}"
        );

    private async Task<JsonObject> BuildPodAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(api);
        (KubernetesResource resource, JsonElement cronJob) = await reader.GetCronJobAsync(
            namespaceName,
            setName,
            cancellationToken
        );
        JsonElement template = await reader.ReadTemplateAsync(cronJob, cancellationToken);
        var container = new JsonObject
        {
            ["name"] = BackupManifest.BackupContainer,
            ["command"] = new JsonArray([.. OutputPod.KeepAliveCommand.Select(static word => (JsonNode)word)]),
            ["resources"] = HelperResources.CreateForShell(BackupManifest.GetContainer(cronJob)),
            ["volumeMounts"] = new JsonArray(HelperPod.CreateMount(BackupManifest.Volume, BackupManifest.Folder)),
        };
        JsonObject spec = HelperPod.BuildSpec(
            template,
            BackupManifest.GetContainer(cronJob),
            container,
            BackupManifest.BuildPodVolume(setName)
        );
        JsonObject owner = HelperPod.CreateOwnerReference(resource, cronJob);
        string name = $"{BackupManifest.GetName(setName)}-{Guid.NewGuid().ToString("n")[..8]}";
        return Sidecars.DisableInjection(HelperPod.Build(name, namespaceName, owner, template, spec));
    }
}
