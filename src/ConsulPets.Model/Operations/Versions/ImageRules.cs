namespace ConsulPets.Operations;

/// <summary>What <c>consul version</c> printed in a Pod with the new image.</summary>
/// <param name="Version">The version of Consul; null if it did not run.</param>
/// <param name="Problem">Why it did not run.</param>
/// <param name="IsConclusive">
/// Whether servers could not run either. Otherwise, for example, no node had room for the Pod.
/// </param>
internal sealed record ImageCheck(string? Version, string Problem = "", bool IsConclusive = true)
{
    /// <summary>The version of an image without a shell, which cannot report a version or validate settings.</summary>
    public const string UnknownVersion = "unknown";

    /// <summary>
    /// Whether the account lacks the permission for the check. A quota or a policy that rejects the Pod is another
    /// problem.
    /// </summary>
    public bool IsForbidden { get; init; }

    /// <summary>Why this version refuses the configuration of the servers. Null if it accepts it.</summary>
    public string? ValidationError { get; init; }

    /// <summary>When this version was built. Null if it does not say so.</summary>
    public DateTimeOffset? BuildDate { get; init; }
}

/// <summary>Decides whether servers can get a new image, and which one was probably meant.</summary>
internal static class ImageRules
{
    private const int MaxEditDistance = 2;

    // How Consul reports bad syntax, an unknown key, or a value of the wrong type: from 1.9 on, and before.
    private static readonly string[] ParserErrors = ["failed to parse", "Error parsing"];

    /// <param name="currentImages">The images that the servers run.</param>
    /// <param name="hasStuckServer">
    /// Whether a server cannot start, so that it needs the new image before the others.
    /// </param>
    /// <param name="hasRunningServer">Whether a server runs, which shows that its image is usable.</param>
    public static PlanRefusal? CheckImage(
        ObservedWorkload workload,
        IReadOnlyList<string> currentImages,
        string image,
        ImageCheck check,
        bool hasStuckServer = false,
        bool hasRunningServer = true
    )
    {
        if (check.ValidationError is { } configError)
        {
            return new PlanRefusal(
                ErrorId.ImageNotUsable,
                $"Consul {check.Version} refuses the configuration of '{workload.FullName}': "
                    + $"{configError.TrimEnd('.')}. Nothing was changed.",
                "Correct the setting, then retry."
            );
        }

        if (check.Version is not null)
        {
            return null;
        }

        string currentImageNote = currentImages.Count == 0 ? string.Empty : $" The servers run '{currentImages[0]}'.";
        if (!check.IsConclusive)
        {
            return CanSkipCheck(currentImages, image)
                ? null
                : new PlanRefusal(
                    ErrorId.ImageNotChecked,
                    $"Cannot check whether the image '{image}' runs Consul: "
                        + $"{check.Problem.TrimEnd('.')}.{currentImageNote} Nothing was changed.",
                    "Fix the reported problem, then retry. To skip this check, use -Force, "
                        + "but only if the image runs Consul."
                );
        }

        string message =
            $"'{workload.FullName}' cannot use the image '{image}': {check.Problem.TrimEnd('.')}.{currentImageNote} "
            + "Nothing was changed.";
        if (hasRunningServer && image == workload.Image && currentImages.Any(currentImage => currentImage != image))
        {
            // Another tool has changed the template.
            return PlanRefusal.Suggest(
                workload,
                ErrorId.ImageNotUsable,
                message,
                ("return to the previous image", ReleaseAdvice.SuggestRollback(workload))
            );
        }

        return SuggestImage(image, currentImages) is { } suggestedImage
            ? PlanRefusal.Suggest(
                workload,
                ErrorId.ImageNotUsable,
                message,
                ($"use '{suggestedImage}'", new Suggestion.Update(suggestedImage, hasStuckServer))
            )
            : new PlanRefusal(
                ErrorId.ImageNotUsable,
                message,
                "Check the name and the tag. If the registry requires credentials, store them in a Secret, "
                    + "and specify it with -ImagePullSecret."
            );
    }

    /// <summary>Refuses changed configuration files, if the next server would not start with them.</summary>
    /// <param name="isStartKnown">
    /// Whether the check saw everything that a server reads. Otherwise, options or a script can complete the files, so
    /// only an unreadable file counts.
    /// </param>
    /// <param name="areWritten">Whether the files are in the cluster already.</param>
    /// <param name="isNewImage">Whether the check is that of a new image, which -Force does not skip.</param>
    public static PlanRefusal? CheckFiles(
        ObservedWorkload workload,
        ImageCheck check,
        bool isStartKnown,
        bool areWritten = true,
        bool isNewImage = false
    )
    {
        if (check.ValidationError is not { } configError || !RefusesFiles(check, isStartKnown))
        {
            return null;
        }

        string source = workload.GitOpsController is not null ? "Git" : workload.DeploymentTool ?? "the ConfigMap";
        string? forceAdvice = isNewImage ? null : " To skip this check, use -Force.";
        return new PlanRefusal(
            ErrorId.ServerConfigInvalid,
            $"Consul {check.Version} refuses the changed settings of '{workload.FullName}': "
                + $"{configError.TrimEnd('.')}. This command has stopped no server.",
            areWritten
                ? $"Correct the setting in {source} now, because a server that restarts reads the same files. "
                    + $"Then retry.{forceAdvice}"
                : "Correct the setting, then retry."
        );
    }

    /// <summary>
    /// Returns whether a configuration error is sure to stop a server. An unknown script can complete the files, but it
    /// does not correct their syntax.
    /// </summary>
    public static bool RefusesFiles(ImageCheck check, bool isStartKnown) =>
        check.ValidationError is { } configError
        && (isStartKnown || ParserErrors.Any(error => configError.Contains(error, StringComparison.OrdinalIgnoreCase)));

    /// <summary>
    /// Refuses an image that running Pods would accept without getting it, and that the next new Pod would wait for.
    /// </summary>
    public static PlanRefusal CreateInitImageRefusal(ObservedWorkload workload, string image, string problem) =>
        new(
            ErrorId.ImageNotUsable,
            $"An init container of '{workload.FullName}' cannot use the image '{image}': "
                + $"{problem.TrimEnd('.')}. This command has stopped no server.",
            $"Correct the image in {workload.DeploymentTool ?? "the Pod template"}, then retry. "
                + $"To skip this check, use -Force."
        );

    /// <summary>
    /// Returns the result that counts for several nodes. A node without room for the check does not outweigh one that
    /// ran the image.
    /// </summary>
    public static ImageCheck GetWorstResult(IEnumerable<ImageCheck> checks) => checks.MinBy(GetRank)!;

    /// <summary>
    /// Returns whether an update without the check is acceptable: only the tag changes. A wrong one stops the update at
    /// the first server.
    /// </summary>
    public static bool CanSkipCheck(IEnumerable<string> currentImages, string image) =>
        currentImages.Any(currentImage =>
            ImageReference.Parse(currentImage).Repository == ImageReference.Parse(image).Repository
        );

    /// <summary>
    /// Returns the image that was probably meant: the repository of the servers with the specified tag. Null if the
    /// names are not similar.
    /// </summary>
    public static string? SuggestImage(string image, IReadOnlyList<string> currentImages)
    {
        ImageReference specifiedImage = ImageReference.Parse(image);
        foreach (ImageReference currentImage in currentImages.Select(ImageReference.Parse))
        {
            bool isTag = specifiedImage.IsBareVersion;
            bool isSimilar =
                Spelling.Distance(specifiedImage.Name.ToLowerInvariant(), currentImage.Name)
                <= Math.Min(MaxEditDistance, currentImage.Name.Length / 3);
            string? tag = isTag ? image : specifiedImage.Tag;
            if (currentImage.IsConsul)
            {
                tag = tag?.TrimStart('v');
            }

            tag ??= currentImage.Tag;
            string suggestedImage = $"{currentImage.Repository}:{tag}";
            if ((isTag || isSimilar) && suggestedImage != image && !suggestedImage.EndsWith(':'))
            {
                return suggestedImage;
            }
        }

        return null;
    }

    /// <summary>Returns a warning if the user has specified a version instead of an image, otherwise null.</summary>
    /// <param name="currentImage">The image of the set, or the default image.</param>
    public static string? DescribeBareVersion(string image, string currentImage)
    {
        if (!ImageReference.Parse(image).IsBareVersion || ImageReference.Parse(currentImage).IsBareVersion)
        {
            return null;
        }

        return $"'{image}' looks like a version, but Kubernetes reads it as the name of an image, which probably "
            + $"does not exist. For that version of Consul, specify: -Image {SuggestImage(image, [currentImage])}";
    }

    // The worst result has the lowest rank. Each criterion matters only if those before it are equal.
    private static (int, int, int) GetRank(ImageCheck check)
    {
        int conclusiveFirst = check.IsConclusive ? 0 : 1;
        int failedStartFirst = check.Version is null ? 0 : 1;
        int configErrorFirst = check.ValidationError is not null ? 0 : 1;
        return (conclusiveFirst, failedStartFirst, configErrorFirst);
    }
}
