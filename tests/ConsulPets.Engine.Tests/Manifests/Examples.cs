using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>The manifests of the article from 2016.</summary>
internal static class Examples
{
    public const string PetSetFile = "consul-petset.yml";
    public const string DaemonSetFile = "consul-daemonset.yml";

    public static string PetSet { get; } = Read(PetSetFile);

    public static string DaemonSet { get; } = Read(DaemonSetFile);

    public static string Read(string file) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Examples", file));

    /// <summary>Converts a manifest, and asserts that a second conversion changes nothing.</summary>
    public static ConvertedManifest Converted(string text)
    {
        ConvertedManifest converted = ManifestConverter.Convert(text, null);
        ConvertedManifest secondConversion = ManifestConverter.Convert(converted.Text, null);
        Assert.Equal(converted.Text, secondConversion.Text);
        Assert.DoesNotContain(
            secondConversion.Manifests.SelectMany(static manifest => manifest.Changes),
            static change => change.Action != ManifestAction.Noted
        );
        return converted;
    }

    /// <summary>Returns the changes with line, action, path, and new value.</summary>
    public static string[] Changes(this ConvertedManifest converted, bool notes = false) =>
        [
            .. converted
                .Manifests.SelectMany(static manifest => manifest.Changes)
                .Where(change => notes || change.Action != ManifestAction.Noted)
                .Select(static change => $"{change.Line} {change.Action} {change.Path} {change.To}".TrimEnd()),
        ];
}
