using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>Names mistakes that are valid YAML and hard to see.</summary>
internal static partial class NearMisses
{
    private static readonly string[] Kinds =
    [
        "PetSet",
        "StatefulSet",
        "DaemonSet",
        "Deployment",
        "Service",
        "ServiceAccount",
        "ConfigMap",
        "Secret",
        "PodDisruptionBudget",
    ];

    /// <exception cref="ConsulPetsException">ManifestInvalid.</exception>
    public static void Check(EditableObject item)
    {
        // The group of a custom resource contains a period.
        if (
            !item.ApiVersion.Contains('.', StringComparison.Ordinal)
            && !Kinds.Contains(item.Kind)
            && Array.Find(Kinds, kind => Spelling.Distance(kind.ToLowerInvariant(), item.Kind.ToLowerInvariant()) <= 1)
                is { } meant
        )
        {
            throw item.Errors.Invalid(
                item.Scalar(item.Root, "kind")!,
                $"the kind '{item.Kind}' must be written '{meant}'"
            );
        }

        if (!item.IsWorkload || item.MapAt("spec", "template", "spec") is not { } pod)
        {
            return;
        }

        foreach (
            (ManifestMap container, JsonElement json) in item.Maps(pod, "containers")
                .Zip(item.Json.PodSpec().Items("containers"))
        )
        {
            foreach (
                ManifestNode word in ((string[])["command", "args"]).SelectMany(key =>
                    item.List(container, key)?.Items ?? []
                )
            )
            {
                if (
                    word.Value is ManifestScalar scalar
                    && scalar.Text.AsSpan().ContainsAnyInRange('\u2010', '\u2212')
                    && Typographic().Match(scalar.Text) is { Success: true } found
                    && ConsulSigns.Points(json) >= ConsulSigns.Proof
                )
                {
                    throw item.Errors.Invalid(
                        word,
                        $"the option '{found.Groups[1]}' has a typographic dash or quotation mark, "
                            + "so type it again with '-'"
                    );
                }
            }
        }
    }

    // At the start of a line, or after "agent" or another option. Comments do not count. With backtracking, a long line
    // takes quadratic time.
    [GeneratedRegex(
        @"^[ \t]*(?:(?:[^#\n]*\bagent|-\w)[^#\n]*?[ \t])??((?:-?[\u2010-\u2015\u2212]-?|[\u2018-\u201F]--?)[a-z][a-z-]+)",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.NonBacktracking
    )]
    private static partial Regex Typographic();
}
