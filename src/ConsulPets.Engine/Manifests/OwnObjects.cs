using System.Text.Json;

namespace ConsulPets.Engine.Manifests;

internal static class OwnObjects
{
    /// <summary>
    /// Returns whether an object with the labels of this module is one of a set. If Argo CD has written it, its label
    /// can be wrong.
    /// </summary>
    public static bool BelongsTo(JsonElement item, string set)
    {
        if (item.Labels().GetValueOrDefault(PetSetLabels.Instance) == set)
        {
            return true;
        }

        string? selected = item.TextOrNull("spec", "selector", "matchLabels", PetSetLabels.Instance)
            ?? item.TextOrNull("spec", "selector", PetSetLabels.Instance);
        string name = item.Name();
        return GitOpsReader.Marked(item) is { Kind: GitOpsController.Application }
            && (
                selected is null
                    ? name == set
                        || name == ServerConfigMaps.NameOf(set)
                        || name == SecretNames.CA(set)
                        || ServerConfigMaps.IsFromUpdate(name, set)
                    : selected == set
            );
    }
}
