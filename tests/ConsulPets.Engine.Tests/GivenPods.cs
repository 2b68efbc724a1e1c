using System.Collections.Immutable;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests;

internal static class GivenPods
{
    /// <summary>
    /// Returns settings from a JSON object with the names of their parameters. A null value is not specified.
    /// </summary>
    public static TemplateChange Settings(string json) =>
        new()
        {
            Values = JsonNode
                .Parse(json)!
                .AsObject()
                .Where(static entry => entry.Value is not null)
                .ToImmutableDictionary(
                    static entry => PodSetting.All.Single(setting => setting.Parameter == entry.Key),
                    static entry => entry.Value!
                ),
        };
}
