using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Applies the objects of a manifest, without optional fields that the cluster's version does not have.
/// </summary>
internal sealed partial class ManifestApplier(ClusterConnection cluster)
{
    /// <param name="item">The object. Unknown optional fields are removed from it.</param>
    public async Task<JsonElement> ApplyAsync(
        ManifestObject item,
        bool force,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        // The API server's error names a field that its schema does not have.
        while (true)
        {
            try
            {
                return await cluster.Api.ApplyAsync(item.Resource, item.Json, force, dryRun, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (UndeclaredField(exception.Message, item.Optional) is { } field && Remove(item.Json, field))
            {
                cluster.OnDetail?.Invoke($"the cluster's {item.Resource.Kind} has no field {field}, so it is omitted");
            }
        }
    }

    private static string? UndeclaredField(string message, IReadOnlyList<string> optional) =>
        message.Contains("field not declared in schema", StringComparison.Ordinal)
            ? optional.FirstOrDefault(field =>
                FieldPath().Matches(message).Any(match => match.Value.TrimStart('.') == field)
            )
            : null;

    [GeneratedRegex(@"\.spec(\.\w+)+", RegexOptions.CultureInvariant)]
    private static partial Regex FieldPath();

    private static bool Remove(JsonObject json, string path)
    {
        string[] parts = path.Split('.');
        JsonObject? parent = json;
        foreach (string part in parts[..^1])
        {
            parent = parent?[part] as JsonObject;
        }

        return parent?.Remove(parts[^1]) ?? false;
    }
}
