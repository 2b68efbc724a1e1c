using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>
/// Creates a volume, a folder on this machine, for each claim, and keeps a deleted claim until no Pod uses it.
/// </summary>
internal sealed class ClaimController(ControllerContext context)
    : Controller(
        context,
        "persistentvolume-controller",
        ResourceKinds.Claims,
        ResourceKinds.Volumes,
        ResourceKinds.StorageClasses,
        ResourceKinds.Pods
    )
{
    public const string Provisioner = "consulpets.local/folder";

    private const string ProtectionFinalizer = "kubernetes.io/pvc-protection";

    protected override TimeSpan? Sync(StoredObject claim)
    {
        if (!claim.IsBeingDeleted && claim.Json.GetString("status", "phase") == "Bound")
        {
            // A folder has no size, so each expansion succeeds.
            JsonNode? size = claim.Json.GetNode("spec", "resources", "requests", "storage");
            UpdateObject(
                claim,
                json => json.GetOrAddObject("status", "capacity")["storage"] = size?.DeepClone(),
                WriteRequest.Status
            );
            return null;
        }

        StoredObject[] consumerPods =
        [
            .. Registry.List(ResourceKinds.Pods, claim.Namespace).Where(pod => UsesClaim(pod, claim)),
        ];
        if (claim.IsBeingDeleted)
        {
            // A Pod without a node has not started, and never starts with a claim that is being deleted.
            if (consumerPods.All(static pod => PodState.GetNodeName(pod.Json) is null))
            {
                UpdateObject(claim, static json => SetFinalizers(json, []), WriteRequest.Controller);
            }

            return null;
        }

        UpdateObject(claim, static json => SetFinalizers(json, [ProtectionFinalizer]), WriteRequest.Controller);
        string? volumeName = claim.Json.GetString("spec", "volumeName")
            ?? Provision(claim, hasConsumer: consumerPods.Length > 0);
        if (volumeName is not null && Registry.Find(ResourceKinds.Volumes, string.Empty, volumeName) is { } volume)
        {
            Bind(claim, volume);
        }

        return null;
    }

    private static bool UsesClaim(StoredObject pod, StoredObject claim) =>
        pod
            .Json.GetObjects("spec", "volumes")
            .Any(volume => volume.GetString("persistentVolumeClaim", "claimName") == claim.Name);

    private static void SetFinalizers(JsonObject json, string[] controllerFinalizers)
    {
        string[] finalizers =
        [
            .. json.GetStrings("metadata", "finalizers").Where(static name => name != ProtectionFinalizer),
            .. controllerFinalizers,
        ];
        json.GetOrAddObject("metadata")["finalizers"] = new JsonArray([
            .. finalizers.Select(static name => (JsonNode)name),
        ]);
    }

    // Returns the name of the new volume, or null and an event if the claim has to wait.
    private string? Provision(StoredObject claim, bool hasConsumer)
    {
        string? className = claim.Json.GetString("spec", "storageClassName");
        JsonObject? storageClass = Registry
            .Find(ResourceKinds.StorageClasses, string.Empty, className ?? string.Empty)
            ?.Json;
        if (FindProvisioningProblem(className, storageClass, hasConsumer) is { } problem)
        {
            string type = problem.Reason == "ProvisioningFailed" ? "Warning" : "Normal";
            Context.Events.Record(claim, type, problem.Reason, problem.Message, Name, countsRepeats: false);
            return null;
        }

        string name = $"pvc-{claim.Uid}";
        if (Registry.Find(ResourceKinds.Volumes, string.Empty, name) is null)
        {
            string folder = Directory.CreateDirectory(Path.Combine(Context.VolumeFolder, name)).FullName;
            Registry.Create(
                ResourceKinds.Volumes,
                string.Empty,
                BuildVolume(claim, storageClass!, name, folder),
                WriteRequest.Controller
            );
            RecordEvent(claim, "Normal", "ProvisioningSucceeded", $"Successfully provisioned volume {name}");
        }

        return name;
    }

    private static (string Reason, string Message)? FindProvisioningProblem(
        string? className,
        JsonObject? storageClass,
        bool hasConsumer
    )
    {
        if (string.IsNullOrEmpty(className))
        {
            return ("FailedBinding", "no persistent volumes available for this claim and no storage class is set");
        }

        if (storageClass is null)
        {
            return ("ProvisioningFailed", $"storageclass.storage.k8s.io \"{className}\" not found");
        }

        if (storageClass.GetString("volumeBindingMode") == "WaitForFirstConsumer" && !hasConsumer)
        {
            return ("WaitForFirstConsumer", "waiting for first consumer to be created before binding");
        }

        string? provisioner = storageClass.GetString("provisioner");
        if (provisioner != Provisioner)
        {
            return (
                "ExternalProvisioning",
                $"waiting for a volume to be created by the external provisioner '{provisioner}'"
            );
        }

        return null;
    }

    private static JsonObject BuildVolume(StoredObject claim, JsonObject storageClass, string name, string folder) =>
        new()
        {
            ["metadata"] = new JsonObject
            {
                ["name"] = name,
                ["annotations"] = new JsonObject { ["pv.kubernetes.io/provisioned-by"] = Provisioner },
            },
            ["spec"] = new JsonObject
            {
                ["capacity"] = new JsonObject
                {
                    ["storage"] = claim.Json.GetString("spec", "resources", "requests", "storage") ?? "1Gi",
                },
                ["hostPath"] = new JsonObject { ["path"] = folder, ["type"] = "DirectoryOrCreate" },
                ["accessModes"] = claim.Json.GetNode("spec", "accessModes")?.DeepClone(),
                ["claimRef"] = new JsonObject
                {
                    ["apiVersion"] = "v1",
                    ["kind"] = "PersistentVolumeClaim",
                    ["namespace"] = claim.Namespace,
                    ["name"] = claim.Name,
                    ["uid"] = claim.Uid,
                },
                ["persistentVolumeReclaimPolicy"] = storageClass.GetString("reclaimPolicy") ?? "Delete",
                ["storageClassName"] = storageClass.GetString("metadata", "name"),
            },
        };

    private void Bind(StoredObject claim, StoredObject volume)
    {
        UpdateObject(
            claim,
            json =>
            {
                JsonObject spec = json.GetOrAddObject("spec");
                spec["volumeName"] = volume.Name;
                spec["storageClassName"] = volume.Json.GetString("spec", "storageClassName") ?? string.Empty;
            },
            WriteRequest.Controller
        );
        UpdateObject(
            claim,
            json =>
                json["status"] = new JsonObject
                {
                    ["phase"] = "Bound",
                    ["accessModes"] = volume.Json.GetNode("spec", "accessModes")?.DeepClone(),
                    ["capacity"] = volume.Json.GetNode("spec", "capacity")?.DeepClone(),
                },
            WriteRequest.Status
        );
    }
}
