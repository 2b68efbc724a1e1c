using ConsulPets.Mesh;

namespace ConsulPets.Security;

/// <summary>A Pod that reads the CA certificates from the Secret of an application.</summary>
internal sealed record ApplicationPod(string Name, DateTimeOffset? Created, MeshWorkload Workload)
{
    /// <summary>Whether its StatefulSet or DaemonSet is not known to replace all Pods in a rollout.</summary>
    public bool NeedsDeletion { get; init; }

    public string Path => $"{Workload.Namespace}/{Name}";
}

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

    /// <summary>Returns a refusal with all reasons why the new CA can cut off applications.</summary>
    public static PlanRefusal? CheckPrepared(CAObservation observation)
    {
        Blocker[] blockers = [.. FindBlockers(observation.Applications)];
        if (blockers.Length == 0)
        {
            return null;
        }

        string reasons = string.Join(' ', blockers.Select(static blocker => blocker.Reason));
        var advice = new Advice(string.Empty);
        foreach ((_, Advice remedy) in blockers)
        {
            advice += remedy + "\n";
        }

        return new PlanRefusal(
            ErrorId.AgentsNotPrepared,
            $"The rotation could disconnect applications from '{observation.Set.Workload.Name}'. {reasons} "
                + "The servers still trust both CAs.",
            advice + "To continue the rotation afterward, run this command again."
        );
    }

    private static IEnumerable<Blocker> FindBlockers(IReadOnlyList<ApplicationCA> copies)
    {
        if (copies.Any(static copy => copy.Secret == Unknown.Secret))
        {
            yield return new Blocker(
                "The Secrets of New-ConsulToken are unknown, because the command cannot list Consul's policies.",
                "Use -Token to specify a token with the permission acl:read. "
                    + "With -Force, the command renews none of these Secrets, so their programs cannot connect "
                    + "until you renew each Secret with New-ConsulToken."
            );
            yield break;
        }

        // A Secret without Pods counts too, because a CronJob or a Deployment without replicas can use it later.
        if (GetPaths(copies.Where(static copy => !copy.IsCurrent)) is [_, ..] outdatedSecrets)
        {
            yield return new Blocker(
                $"Your account cannot put the new CA into these Secrets: {Phrases.List(outdatedSecrets)}.",
                "Use an account that can write these Secrets, and restart their Pods afterward. "
                    + "With -Force, the command leaves these Secrets as they are, so even a new Pod cannot connect "
                    + "until you renew its Secret with New-ConsulToken."
            );
        }

        // A restart helps only after the Secret has the new CA.
        IEnumerable<ApplicationCA> currentCopies = copies.Where(static copy => copy.IsCurrent);
        if (currentCopies.SelectMany(static copy => copy.OlderPods).Distinct().ToArray() is [_, ..] pods)
        {
            yield return new Blocker(
                $"These Pods started before their Secret got the new CA: {ListPaths(pods)}.",
                SuggestRestarts(pods)
                    + "With -Force, a Pod that has not restarted can connect only if its program rereads the file."
            );
        }

        if (GetPaths(copies.Where(static copy => copy.Pods is null)) is [_, ..] uncheckedSecrets)
        {
            yield return new Blocker(
                $"The Pods that use these Secrets cannot be listed: {Phrases.List(uncheckedSecrets)}.",
                "Use an account that can list the Pods in these namespaces. "
                    + "With -Force, the command neither checks these Pods nor waits until they have the new CA."
            );
        }
    }

    private static string ListPaths(IEnumerable<ApplicationPod> pods) =>
        Phrases.List([.. pods.Select(static pod => pod.Path)]);

    private static string[] GetPaths(IEnumerable<ApplicationCA> copies) =>
        [.. copies.Select(static copy => copy.Secret.Path)];

    private static Advice SuggestRestarts(ApplicationPod[] pods)
    {
        var advice = new Advice(string.Empty);
        MeshWorkload[] workloads = [.. pods.Where(static pod => !pod.NeedsDeletion).Select(static pod => pod.Workload)];
        foreach (ShellCommand command in MeshRemedy.CreateRolloutCommands("restart", workloads))
        {
            advice += Advice.Run("To restart the Pods", command) + "\n";
        }

        foreach (ShellCommand command in MeshRemedy.CreateRolloutCommands("status", workloads))
        {
            advice += Advice.Run("To wait for the restart", command) + "\n";
        }

        if (pods.Where(static pod => pod.NeedsDeletion).ToArray() is [_, ..] deletedPods)
        {
            advice +=
                $"Delete these Pods one at a time, and wait until each is ready again: {ListPaths(deletedPods)}. ";
        }

        // Nothing would create a deleted Pod again, or a Job would run twice.
        if (pods.Where(static pod => !pod.Workload.CanRestart).ToArray() is [_, ..] otherPods)
        {
            advice += $"Replace {ListPaths(otherPods)} yourself, because 'kubectl rollout restart' cannot. ";
        }

        return advice;
    }

    private sealed record Blocker(string Reason, Advice Remedy);
}
