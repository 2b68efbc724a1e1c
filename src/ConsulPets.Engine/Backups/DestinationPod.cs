using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Builds the containers that run rclone. They get the credentials of the destination, but none of Consul.
/// </summary>
internal static class DestinationPod
{
    public const string UploadContainer = "upload";

    private const string PathVariable = "DESTINATION";
    private const string KeepVariable = "KEEP_REMOTE";
    private const string AccountVariable = "SERVICE_ACCOUNT";
    private const string EncryptedVariable = "ENCRYPTED";
    private const string ScriptVariable = "DESTINATION_SCRIPT";
    private const string ManifestVolume = "manifest";

    /// <summary>
    /// Returns the command for a task in a Pod of <see cref="Build"/>. It is short, because a command for a running Pod
    /// is sent in the URL.
    /// </summary>
    public static string[] BuildCommand(params string[] task) =>
        ["/bin/sh", "-c", $"eval \"${ScriptVariable}\"", "sh", .. task];

    /// <summary>Azure gives a Pod the identity of its account only with this label.</summary>
    public static Dictionary<string, string> BuildLabels(BackupDestination? destination) =>
        destination?.ServiceAccount is null ? [] : new() { ["azure.workload.identity/use"] = "true" };

    /// <summary>Lets the Pod of a CronJob upload its backup after the test.</summary>
    public static void AddUpload(JsonObject spec, BackupDestination destination, ObservedWorkload workload)
    {
        JsonNode backup = spec["containers"]![0]!.DeepClone();
        backup["env"]!.AsArray().Add(HelperPod.CreateVariable("UPLOADS", "true"));
        var upload = new JsonObject
        {
            ["name"] = UploadContainer,
            ["command"] = new JsonArray("/bin/sh", "-c", ShellScript.Read("destination.sh"), "sh", "upload"),
            ["terminationMessagePolicy"] = "FallbackToLogsOnError",
            ["resources"] = backup["resources"]!.DeepClone(),
            ["securityContext"] = backup["securityContext"]!.DeepClone(),
            ["volumeMounts"] = new JsonArray(
                HelperPod.CreateMount(BackupManifest.Volume, BackupManifest.Folder),
                HelperPod.CreateMount("tmp", "/tmp"),
                HelperPod.CreateMount(ManifestVolume, "/manifest")
            ),
        };
        spec["initContainers"] = new JsonArray(backup);
        spec["containers"] = new JsonArray(upload);
        ConfigureRclone(spec, destination, workload.Namespace);
        upload["env"]!.AsArray().Add(HelperPod.CreateVariable(BackupManifest.SetVariable, workload.Name));
        if (destination.IsEncrypted is { } isEncrypted)
        {
            upload["env"]!.AsArray().Add(HelperPod.CreateVariable(EncryptedVariable, isEncrypted ? "true" : "false"));
        }

        var manifest = new JsonObject { ["name"] = StoredManifest.GetName(workload.Name), ["optional"] = true };
        spec["volumes"]!.AsArray().Add(new JsonObject { ["name"] = ManifestVolume, ["configMap"] = manifest });
    }

    /// <summary>Returns a Pod that runs one command. Kubernetes deletes it together with the Secret.</summary>
    /// <param name="template">The template of the CronJob, which shows where and as whom a Pod can run.</param>
    public static JsonObject Build(
        BackupDestination destination,
        JsonElement secret,
        JsonElement template,
        IEnumerable<string> command
    )
    {
        JsonObject pod = HelperPod.BuildForCommand(
            $"consul-destination-{Guid.NewGuid().ToString("n")[..8]}",
            secret.Namespace(),
            HelperPod.CreateOwnerReference(KubernetesResource.Secrets, secret),
            template,
            template.Items("spec", "containers").First(),
            command,
            (HelperPod.CreateEmptyVolume("tmp"), HelperPod.CreateMount("tmp", "/tmp"))
        );
        pod["metadata"]!["labels"] = Sidecars.CreateLabels(
            template,
            new(BuildLabels(destination)) { [PetSetLabels.ManagedBy] = PetSetLabels.Manager }
        );
        ConfigureRclone(pod["spec"]!.AsObject(), destination, secret.Namespace());
        JsonNode container = pod["spec"]!["containers"]![0]!;
        container["resources"] = HelperResources.CreateForProgram(template.Items("spec", "containers").First());
        container["env"]!.AsArray().Add(HelperPod.CreateVariable(ScriptVariable, ShellScript.Read("destination.sh")));
        return pod;
    }

    /// <summary>Returns the destination of a CronJob. Null if it has none.</summary>
    public static BackupDestination? FindDestination(JsonElement cronJob)
    {
        JsonElement upload = BackupManifest.GetContainer(cronJob, UploadContainer);
        if (upload.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        string path = BackupManifest.GetVariable(upload, PathVariable);
        if (path.Length == 0)
        {
            return null;
        }

        string secretName = upload.Items("envFrom").FirstOrDefault().Text("secretRef", "name");
        string account = BackupManifest.GetVariable(upload, AccountVariable);
        string encryptionFlag = BackupManifest.GetVariable(upload, EncryptedVariable);
        return new BackupDestination(path, secretName)
        {
            Image = upload.Text("image"),
            ServiceAccount = account.Length > 0 ? account : null,
            Keep = int.Parse(BackupManifest.GetVariable(upload, KeepVariable), CultureInfo.InvariantCulture),
            IsEncrypted = bool.TryParse(encryptionFlag, out bool isEncrypted) ? isEncrypted : null,
        };
    }

    /// <summary>Returns the path to which the Pod of a run uploads. Empty if there is none.</summary>
    public static string GetUploadPath(JsonElement pod) =>
        BackupManifest.GetVariable(
            pod.Items("spec", "containers")
                .FirstOrDefault(static container => container.Text("name") == UploadContainer),
            PathVariable
        );

    // The account is a variable too, because Remove-ConsulPetSet removes it from the paused CronJob.
    private static void ConfigureRclone(JsonObject spec, BackupDestination destination, string namespaceName)
    {
        JsonObject container = spec["containers"]![0]!.AsObject();
        container.Remove("imagePullPolicy");
        container["image"] = destination.Image;
        container["envFrom"] = new JsonArray(
            new JsonObject { ["secretRef"] = new JsonObject { ["name"] = destination.Secret } }
        );
        container["env"] = new JsonArray(
            HelperPod.CreateVariable(PathVariable, destination.Path),
            HelperPod.CreateVariable(KeepVariable, destination.Keep.ToString(CultureInfo.InvariantCulture)),
            HelperPod.CreateVariable("NAMESPACE", namespaceName)
        );
        if (destination.ServiceAccount is { } account)
        {
            // Kubernetes fills in the deprecated field. Unless an apply owns it too, it brings a removed account back.
            spec["serviceAccountName"] = account;
            spec["serviceAccount"] = account;
            container["env"]!.AsArray().Add(HelperPod.CreateVariable(AccountVariable, account));
        }
    }
}
