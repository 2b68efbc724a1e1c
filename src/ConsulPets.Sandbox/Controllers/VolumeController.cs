using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Deletes or releases volumes whose claim is gone, as their reclaim policy says.</summary>
internal sealed class VolumeController(ControllerContext context)
    : Controller(context, "persistentvolume-controller", ResourceKinds.Volumes, ResourceKinds.Claims)
{
    protected override TimeSpan? Sync(StoredObject volume)
    {
        JsonObject? claim = volume.Json.Part("spec", "claimRef");
        StoredObject? found = Registry.Find(
            ResourceKinds.Claims,
            claim.Text("namespace") ?? string.Empty,
            claim.Text("name") ?? string.Empty
        );
        string phase =
            claim.Text("uid") is null ? "Available"
            : found?.Uid == claim.Text("uid") ? "Bound"
            : "Released";
        bool isOwn = Guid.TryParse(claim.Text("uid"), out Guid id) && volume.Name == $"pvc-{id}";
        if (phase == "Released" && isOwn && volume.Json.Text("spec", "persistentVolumeReclaimPolicy") == "Delete")
        {
            string folder = Path.Combine(Context.VolumeFolder, volume.Name);
            if (Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }

            Registry.Delete(ResourceKinds.Volumes, string.Empty, volume.Name, new DeleteRequest(Uid: volume.Uid));
        }
        else if (volume.Json.Text("status", "phase") != phase)
        {
            Change(volume, json => json.Make("status")["phase"] = phase, WriteRequest.Status);
        }

        return null;
    }
}
