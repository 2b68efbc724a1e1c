using System.Text.Json;

namespace ConsulPets.Engine.Manifests;

internal static class ManagedObjects
{
    /// <summary>
    /// Returns whether an object with the labels of this module belongs to a set. If Argo CD has written it, its label
    /// can be wrong.
    /// </summary>
    public static bool BelongsTo(JsonElement item, string setName)
    {
        if (item.Labels().GetValueOrDefault(PetSetLabels.Instance) == setName)
        {
            return true;
        }

        if (GitOpsReader.FindInMetadata(item) is not { Kind: GitOpsController.Application })
        {
            return false;
        }

        string? selectedSet = item.TextOrNull("spec", "selector", "matchLabels", PetSetLabels.Instance)
            ?? item.TextOrNull("spec", "selector", PetSetLabels.Instance);
        if (selectedSet is not null)
        {
            return selectedSet == setName;
        }

        string name = item.Name();
        return name == setName
            || name == ServerConfigMaps.GetInitialName(setName)
            || name == SecretNames.CA(setName)
            || ServerConfigMaps.IsFromUpdate(name, setName);
    }
}
