using ConsulPets.Mesh;

namespace ConsulPets.Security;

/// <summary>A Pod that reads the CA certificates from the Secret of an application.</summary>
internal sealed record ApplicationPod(string Name, DateTimeOffset? Created, MeshWorkload Workload);

/// <summary>The CA certificates in the Secret of an application.</summary>
/// <param name="Pods">Null if the Pods cannot be read.</param>
internal sealed record ApplicationCA(TokenSecret Secret, bool CanWrite, IReadOnlyList<ApplicationPod>? Pods)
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

    /// <summary>The Pods that can have started with earlier certificates. Both times are whole seconds.</summary>
    public IEnumerable<ApplicationPod> OlderPods =>
        Pods?.Where(pod => Secret.Written is not { } written || pod.Created <= written) ?? [];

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

        string[] GetNames(Func<ApplicationCA, bool> filter) => GetPaths(observation.Applications.Where(filter));
    }

    /// <summary>Returns a refusal if a certificate from the new CA can cut off an application.</summary>
    public static PlanRefusal? CheckPrepared(CAObservation observation)
    {
        const string Force = "If these programs already trust the new CA, as after they reread the file, add -Force.";
        string set = observation.Set.Workload.Name;
        ApplicationPod[] pods = [.. observation.Applications.SelectMany(static copy => copy.OlderPods).Distinct()];
        ApplicationCA[] copies = [.. observation.Applications.Where(static copy => copy.Secret != Unknown.Secret)];
        string[] outdatedSecrets = GetPaths(copies.Where(static copy => copy is { IsUsed: true, IsCurrent: false }));
        if (outdatedSecrets.Length > 0)
        {
            return Refuse(
                $"your account cannot put the new CA into these Secrets: {Phrases.List(outdatedSecrets)}",
                "Run the command with an account that can write these Secrets and list the Pods beside them. "
            );
        }

        if (pods.Length > 0)
        {
            string[] names = [.. pods.Select(static pod => $"{pod.Workload.Namespace}/{pod.Name}")];
            return Refuse(
                $"these Pods started before their Secret got the new CA: {Phrases.List(names)}",
                SuggestRestarts(pods) + "Then run this command again. "
            );
        }

        string[] uncheckedSecrets = GetPaths(copies.Where(static copy => copy.Pods is null));
        if (uncheckedSecrets.Length > 0)
        {
            return Refuse(
                $"the Pods that use these Secrets cannot be listed: {Phrases.List(uncheckedSecrets)}",
                "Run the command with an account that can list the Pods in these namespaces. "
            );
        }

        return null;

        PlanRefusal Refuse(string reason, Advice remedy) =>
            new(
                ErrorId.AgentsNotPrepared,
                $"The rotation could disconnect applications from '{set}', because {reason}. "
                    + "The servers still trust both CAs.",
                remedy + Force
            );
    }

    private static string[] GetPaths(IEnumerable<ApplicationCA> copies) =>
        [.. copies.Select(static copy => copy.Secret.Path)];

    private static Advice SuggestRestarts(ApplicationPod[] pods)
    {
        var advice = new Advice(string.Empty);
        IEnumerable<MeshWorkload> workloads = pods.Select(static pod => pod.Workload);
        foreach (ShellCommand command in MeshRemedy.CreateRolloutCommands("restart", workloads))
        {
            advice += Advice.Run("To restart the Pods", command) + "\n";
        }

        // Nothing would create a deleted Pod again, or a Job would run twice.
        string[] otherPods =
        [
            .. pods.Where(static pod => !pod.Workload.CanRestart)
                .Select(static pod => $"{pod.Workload.Namespace}/{pod.Name}"),
        ];
        if (otherPods.Length > 0)
        {
            advice += $"Replace {Phrases.List(otherPods)} yourself, because 'kubectl rollout restart' cannot. ";
        }

        return advice;
    }
}
