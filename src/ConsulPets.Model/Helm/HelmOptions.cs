namespace ConsulPets.Helm;

/// <summary>The options that a user can pass to <c>helm upgrade</c> with -ArgumentList.</summary>
internal static class HelmOptions
{
    private static readonly (string Names, string Reason)[] RefusedOptions =
    [
        (
            "--atomic --rollback-on-failure --cleanup-on-fail",
            "After a failure, Helm would take objects back while the servers use them. Use Undo-ConsulRelease instead."
        ),
        (
            "--force --force-replace --recreate-pods",
            "Kubernetes would then replace the servers without regard to quorum."
        ),
        ("--dry-run", "Use -WhatIf instead."),
        ("--timeout", "Use -TimeoutSeconds instead."),
        ("--namespace -n", "Use -Namespace instead."),
        ("--kubeconfig", "Use -KubeConfig instead."),
        (
            "--kube-context --kube-apiserver --kube-token --kube-as-user --kube-as-group",
            "Helm must reach the same cluster with the same account as this command. Use -Context instead."
        ),
        ("--output -o --hide-secret --help -h --", "The command needs the complete result of Helm's dry run."),
    ];

    /// <summary>Returns the refusal for the first option that defeats the checks or the hold of the servers.</summary>
    public static PlanRefusal? Check(IReadOnlyList<string> arguments)
    {
        foreach ((string names, string reason) in RefusedOptions)
        {
            if (names.Split(' ').FirstOrDefault(name => Contains(arguments, name)) is { } option)
            {
                return new PlanRefusal(
                    ErrorId.InvalidArgument,
                    $"-ArgumentList cannot contain '{option}'. {reason}",
                    "Remove this option from -ArgumentList."
                );
            }
        }

        return null;
    }

    /// <summary>Returns whether the arguments specify an option, and do not set it to false.</summary>
    public static bool Contains(IEnumerable<string> arguments, string option)
    {
        // The value of a short option can follow without a space.
        bool isShort = !option.StartsWith("--", StringComparison.Ordinal);
        string prefix = isShort ? option : $"{option}=";
        return arguments
            .Where(argument => argument != $"{option}=false")
            .Any(argument => argument == option || argument.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Returns the option that says which values of the release stay. Null if the user has chosen.</summary>
    public static string? ChooseValuesOption(IReadOnlyList<string> arguments, bool replacesValues)
    {
        string[] options = ["--reset-values", "--reuse-values", "--reset-then-reuse-values"];
        if (options.Any(option => Contains(arguments, option)))
        {
            return null;
        }

        // '--reuse-values' would also keep the defaults of the previous chart, such as its images.
        return replacesValues ? "--reset-values" : "--reset-then-reuse-values";
    }
}
