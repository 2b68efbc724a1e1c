using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Deletes or releases volumes whose claim is gone, as their reclaim policy says.</summary>
internal sealed class VolumeController(ControllerContext context)
    : Controller(context, "persistentvolume-controller", ResourceKinds.Volumes, ResourceKinds.Claims)
{
    protected override TimeSpan? Sync(StoredObject volume)
    {
        JsonObject? claimReference = volume.Json.GetObject("spec", "claimRef");
        StoredObject? claim = Registry.Find(
            ResourceKinds.Claims,
            claimReference.GetString("namespace") ?? string.Empty,
            claimReference.GetString("name") ?? string.Empty
        );
        string phase = GetPhase(claimReference.GetString("uid"), claim);
        bool isProvisionedBySandbox =
            Guid.TryParse(claimReference.GetString("uid"), out Guid id) && volume.Name == $"pvc-{id}";
        if (
            phase == "Released"
            && isProvisionedBySandbox
            && volume.Json.GetString("spec", "persistentVolumeReclaimPolicy") == "Delete"
        )
        {
            string folder = Path.Combine(Context.VolumeFolder, volume.Name);
            if (Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }

            Registry.Delete(ResourceKinds.Volumes, string.Empty, volume.Name, new DeleteRequest(Uid: volume.Uid));
        }
        else if (volume.Json.GetString("status", "phase") != phase)
        {
            UpdateObject(volume, json => json.GetOrAddObject("status")["phase"] = phase, WriteRequest.Status);
        }

        return null;
    }

    private static string GetPhase(string? claimUid, StoredObject? claim)
    {
        if (claimUid is null)
        {
            return "Available";
        }

        return claim is not null && claim.Uid == claimUid ? "Bound" : "Released";
    }
}
