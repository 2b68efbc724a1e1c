namespace ConsulPets.Security;

/// <summary>The CA certificates in the Secret of an application.</summary>
/// <param name="Pods">When each Pod that uses them was created. Null if the Pods cannot be read.</param>
internal sealed record ApplicationCA(
    TokenSecret Secret,
    bool CanWrite,
    IReadOnlyDictionary<string, DateTimeOffset?>? Pods
)
{
    /// <summary>Stands for all Secrets if Consul does not list its policies.</summary>
    public static readonly ApplicationCA Unknown = new(new("*", "*"), CanWrite: false, Pods: null);

    // The kubelet needs this long to update the files of a running Pod.
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromSeconds(90);

    /// <summary>Why Consul cannot list its policies now. Null if it has answered.</summary>
    public string? ReadProblem { get; init; }

    /// <summary>Whether it has the certificates that clients must trust now.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>Whether a Pod uses the certificates, or can use them. Most programs read them only once.</summary>
    public bool IsUsed => Pods is not { Count: 0 };

    /// <summary>The Pods that have started with earlier certificates.</summary>
    public IEnumerable<string> OlderPods =>
        Pods?.Where(pod => pod.Value < Secret.Written).Select(pod => $"{Secret.Namespace}/{pod.Key}") ?? [];

    /// <summary>Returns whether a running Pod can still have the earlier file.</summary>
    public bool IsBeingDelivered(DateTimeOffset now) => OlderPods.Any() && now - Secret.Written < MaxDeliveryTime;

    /// <summary>Returns the notes for the plan and the result of a rotation of the CA.</summary>
    public static IEnumerable<string> GetNotes(CAObservation observation, bool trustOnly)
    {
        string[] usedSecrets = GetNames(static copy => copy is { CanWrite: true, IsUsed: true });
        if (trustOnly && usedSecrets.Length > 0)
        {
            yield return "Before the rotation continues, restart the Pods that use these Secrets, "
                + $"which get both CA certificates: {string.Join(", ", usedSecrets)}.";
        }

        if (GetNames(static copy => !copy.CanWrite) is [_, ..] otherSecrets)
        {
            yield return $"The command cannot renew the CA certificates in {string.Join(", ", otherSecrets)}. "
                + "To renew them, run New-ConsulToken with only the name of each token, "
                + "and with an account that can write its Secret.";
        }

        string[] GetNames(Func<ApplicationCA, bool> filter) =>
            [.. observation.Applications.Where(filter).Select(static copy => copy.Secret.Path)];
    }

    /// <summary>Returns the warning for the run that finishes a rotation. Null if all Pods have restarted.</summary>
    public static string? FindWarning(CAObservation observation)
    {
        string[] pods = [.. observation.Applications.SelectMany(static copy => copy.OlderPods)];
        return pods.Length > 0 && observation.Rotation is { IsNextTrusted: true, NewCAIsIssuer: false }
            ? $"These Pods have started before their Secret got the new CA: {Phrases.List(pods)}. "
                + "A program that has not read the file again cannot connect until you restart it."
            : null;
    }
}
