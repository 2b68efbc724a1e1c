using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>Reports mistakes that are valid YAML and hard to see.</summary>
internal static partial class ManifestTypos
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
        CheckKind(item);
        if (!item.IsWorkload || item.FindMapAt("spec", "template", "spec") is not { } podSpec)
        {
            return;
        }

        ManifestMap[] containers = item.GetMaps(podSpec, "containers");
        foreach ((ManifestMap container, JsonElement json) in containers.Zip(item.Json.PodSpec().Items("containers")))
        {
            CheckArguments(item.FindList(container, "command"), json, item.Errors);
            CheckArguments(item.FindList(container, "args"), json, item.Errors);
        }
    }

    private static void CheckKind(EditableObject item)
    {
        // The group of a custom resource contains a period.
        if (item.ApiVersion.Contains('.', StringComparison.Ordinal) || Kinds.Contains(item.Kind))
        {
            return;
        }

        string? similarKind = Array.Find(Kinds, kind =>
            Spelling.Distance(kind.ToLowerInvariant(), item.Kind.ToLowerInvariant()) <= 1
        );
        if (similarKind is not null)
        {
            throw item.Errors.CreateInvalidError(
                item.FindScalar(item.Root, "kind")!,
                $"the kind '{item.Kind}' must be written '{similarKind}'"
            );
        }
    }

    private static void CheckArguments(ManifestList? arguments, JsonElement container, ManifestErrors errors)
    {
        foreach (ManifestNode argument in arguments?.Items ?? [])
        {
            if (
                argument.Value is not ManifestScalar scalar
                || !scalar.Text.AsSpan().ContainsAnyInRange('\u2010', '\u2212')
            )
            {
                continue;
            }

            Match match = TypographicOptionPattern().Match(scalar.Text);
            if (match.Success && ConsulDetector.Score(container) >= ConsulDetector.ConclusiveScore)
            {
                throw errors.CreateInvalidError(
                    argument,
                    $"the option '{match.Groups[1]}' has a typographic dash or quotation mark, "
                        + "so type it again with '-'"
                );
            }
        }
    }

    // At the start of a line, or after "agent" or another option. Comments do not count. With backtracking, a long line
    // takes quadratic time.
    [GeneratedRegex(
        @"^[ \t]*(?:(?:[^#\n]*\bagent|-\w)[^#\n]*?[ \t])??"
            + @"((?:-?[\u2010-\u2015\u2212]-?|[\u2018-\u201F]--?)[a-z][a-z-]+)",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.NonBacktracking
    )]
    private static partial Regex TypographicOptionPattern();
}
