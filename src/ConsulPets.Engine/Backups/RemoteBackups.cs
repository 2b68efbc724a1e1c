using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Reaches the destination of backups through temporary Pods. It needs only the Secret, so the set and its namespace
/// can be gone.
/// </summary>
internal sealed class RemoteBackups(ClusterConnection cluster, string namespaceName, BackupDestination destination)
{
    /// <summary>Returns whether rclone encrypts what it uploads.</summary>
    /// <exception cref="ConsulPetsException">DestinationNotUsable.</exception>
    public async Task<bool> IsEncryptedAsync(CancellationToken cancellationToken) =>
        SettingsOf(await SecretAsync(cancellationToken)).Encrypts(destination.Path);

    /// <summary>
    /// Returns the destination with what its Secret says about encryption, if the CronJob does not say it and the
    /// account can read it.
    /// </summary>
    public async Task<BackupDestination> WithEncryptionAsync(CancellationToken cancellationToken) =>
        destination with
        {
            IsEncrypted = destination.IsEncrypted
                ?? await cluster.TryAsync<bool?>("cannot check whether backups are encrypted", async () =>
                    await IsEncryptedAsync(cancellationToken)
                ),
        };

    /// <summary>Writes a small object in one Pod, and reads, lists, and deletes it in another one.</summary>
    /// <param name="template">The template of the Pods that will upload.</param>
    /// <returns>Whether the account can delete too.</returns>
    /// <exception cref="ConsulPetsException">DestinationNotUsable.</exception>
    public async Task<bool> CheckAsync(JsonElement template, CancellationToken cancellationToken)
    {
        JsonElement secret = await SecretAsync(cancellationToken);
        string name = $"{namespaceName}/check-{Guid.NewGuid().ToString("n")[..8]}";
        await RunInPodAsync("write");
        return (await RunInPodAsync("confirm")).Length == 0;

        async Task<string> RunInPodAsync(string task)
        {
            JsonObject pod = DestinationPod.Build(destination, secret, template, DestinationPod.Command(task, name));
            ShortPodResult result = await new ShortPod(cluster).RunAsync(pod, cancellationToken);
            if (result.LacksImage)
            {
                throw NotUsable(
                    $"No node can get the image '{destination.Image}': {result.Output}",
                    "Specify an image of rclone with -UploadImage."
                );
            }

            if (result.ExitCode is null)
            {
                throw NotUsable(
                    $"Cannot check {destination.Path}, because {result.Output}",
                    result.HasStarted ? null : "Fix the reported problem of the Pod, then retry."
                );
            }

            return result.ExitCode == 0
                ? result.Output
                : throw Failed(secret, result.Output.Replace("failed: ", string.Empty, StringComparison.Ordinal));
        }
    }

    /// <summary>Returns the backups of all sets, with the newest first.</summary>
    public async Task<IReadOnlyList<ConsulBackup>> ListAsync(CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        await RunAsync(["list"], output, null, cancellationToken);
        return
        [
            .. destination
                .Backups(Encoding.UTF8.GetString(output.ToArray()))
                .Select(backup => BackupReader.Located(backup, cluster.Api, namespaceName)),
        ];
    }

    /// <summary>Copies an object of a series to a stream. The caller must verify it.</summary>
    public Task CopyToAsync(string series, string name, Stream output, CancellationToken cancellationToken) =>
        RunAsync(
            ["read", $"{series}/{name}"],
            output,
            "Retry. If the error persists, the backup is damaged or deleted. Use an older one.",
            cancellationToken
        );

    /// <summary>
    /// Returns where and as whom a Pod can run: as the uploads, as other backups without their account, or as a new
    /// server.
    /// </summary>
    public async Task<JsonElement> TemplateAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(cluster.Api);
        IReadOnlyList<JsonElement> cronJobs = await reader.CronJobsAsync(namespaceName, null, cancellationToken);
        if (
            cronJobs
                .Where(cronJob =>
                    DestinationPod.Read(cronJob) is { } scheduled
                    && scheduled with { IsEncrypted = destination.IsEncrypted } == destination
                )
                .ToArray()
            is [var uploads, ..]
        )
        {
            return await reader.TemplateAsync(uploads, cancellationToken);
        }

        var set = new PetSetSpecification { Name = "consul", Namespace = namespaceName };
        return BackupManifest.WithoutAccount(
            cronJobs is [var other, ..]
                ? JsonObject.Create(BackupManifest.Template(other))!
                : PodTemplate.Build(
                    set with
                    {
                        HasAssignedUser = await UserRange.IsAssignedAsync(cluster, namespaceName, cancellationToken),
                    }
                )
        );
    }

    private async Task RunAsync(string[] task, Stream output, string? action, CancellationToken cancellationToken)
    {
        JsonElement secret = await SecretAsync(cancellationToken);
        JsonObject pod = DestinationPod.Build(
            destination,
            secret,
            await TemplateAsync(cancellationToken),
            ReadingPod.Life
        );
        try
        {
            await ReadingPod.RunAsync(
                cluster,
                pod,
                DestinationPod.Command(task),
                output,
                NotStarted,
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodCommandFailed)
        {
            throw Failed(secret, exception.Answer ?? exception.Message, action);
        }

        ConsulPetsException NotStarted(string state) =>
            NotUsable(
                $"The Pod that reads {destination.Path} does not start: {state}",
                "Fix the reported problem. If the nodes cannot get the image of rclone, use -UploadImage."
            );
    }

    private async Task<JsonElement> SecretAsync(CancellationToken cancellationToken)
    {
        JsonElement? found = await cluster.Api.FindAsync(
            KubernetesResource.Secrets,
            namespaceName,
            destination.Secret,
            cancellationToken
        );
        string? problem = found is { } secret ? SettingsOf(secret).Undefined(destination.Path) : "does not exist";
        return problem is null
            ? found!.Value
            : throw NotUsable(
                $"The Secret '{namespaceName}/{destination.Secret}' {problem}",
                "Create a Secret that defines the remote. The help of Enable-ConsulBackup has examples."
            );
    }

    private static RemoteSettings SettingsOf(JsonElement secret) =>
        new(
            secret
                .Map("data")
                .Keys.ToDictionary(
                    static name => name,
                    name => SecretData.Entry(secret, name) ?? string.Empty,
                    StringComparer.Ordinal
                )
        );

    private ConsulPetsException Failed(JsonElement secret, string problem, string? action = null) =>
        string.Join(' ', SettingsOf(secret).Flaws()) is { Length: > 0 } flaws
            ? NotUsable($"{flaws} {problem}", $"Correct the Secret '{destination.Secret}', then retry.")
            : NotUsable(problem, action);

    private ConsulPetsException NotUsable(string problem, string? action = null) =>
        new(
            ErrorId.DestinationNotUsable,
            Phrases.Sentence(problem),
            action
                ?? $"Check that the bucket exists, and that the Secret '{destination.Secret}' has the right "
                    + "address, credentials, and password. Then retry.",
            destination.Path
        );
}
