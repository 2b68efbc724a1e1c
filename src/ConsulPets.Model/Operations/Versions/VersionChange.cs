namespace ConsulPets.Operations;

/// <summary>The versions that the servers of a set run, and the version in another image.</summary>
/// <param name="Servers">The servers that work, from the oldest version to the newest.</param>
/// <param name="To">Null if unknown.</param>
internal sealed record VersionChange(
    ObservedWorkload Workload,
    IReadOnlyList<(ObservedPod Pod, ConsulBuild Build)> Servers,
    string Image,
    ConsulBuild? To
)
{
    public bool HasLeader { get; init; }

    public ConsulBuild From => Servers[0].Build;

    public string FromImage => Servers[0].Pod.Image;

    /// <summary>
    /// Whether the version can change, and no server works with the new one yet. Afterwards, completing the rollout is
    /// the safest choice.
    /// </summary>
    public bool IsPending => !Servers.Any(server => server.Pod.Image == Image || server.Build == To);

    /// <summary>Whether the servers get a newer version, which none of them runs yet.</summary>
    public bool IsUpgrade => IsPending && To?.Number > From.Number;

    /// <summary>
    /// Whether a rollback can be an upgrade. With an unknown version, it can if the last upgrade started from the
    /// present image.
    /// </summary>
    public bool CanBeUpgrade => IsUpgrade || (IsPending && To is null && Workload.UpgradeSnapshot?.Image == FromImage);

    /// <summary>Returns the change. Null if no server works, so that the present version is unknown.</summary>
    /// <param name="reported">What the Consul program in the image reports. Null to rely on the tag.</param>
    public static VersionChange? Of(PetSetObservation set, string image, string? reported = null)
    {
        var matcher = new ServerMatcher(set);
        (ObservedPod Pod, ConsulBuild Build)[] servers =
        [
            .. from pod in set.Pods
            let member = pod.Running && matcher.Member(pod) is { Status: ConsulMemberStatus.Alive } alive ? alive : null
            let build = member is not null || pod.Ready ? BuildOf(pod.Image, member?.Build) : null
            where build is not null
            orderby build.Number
            select (pod, build),
        ];
        if (servers is not [var oldest, ..])
        {
            return null;
        }

        // If the present name does not show the edition, the new one need not show it either.
        bool hidesEdition =
            ConsulBuild.Parse(reported) is null
            && oldest.Build.IsEnterprise
            && !ImageReference.Parse(oldest.Pod.Image).IsEnterprise;
        string? recorded = set.Workload.UpgradeSnapshot is { } saved && saved.Image == image ? saved.Version : null;
        ConsulBuild? to = BuildOf(image, reported)
            ?? BuildOf(image, recorded)
            ?? servers.FirstOrDefault(server => server.Pod.Image == image).Build;
        return new(set.Workload, servers, image, hidesEdition && to is not null ? to with { IsEnterprise = true } : to)
        {
            HasLeader = set.Consul?.HasLeader == true,
        };
    }

    /// <summary>Returns the version in an image. Null if neither its program nor its tag shows it.</summary>
    public static ConsulBuild? BuildOf(string image, string? reported)
    {
        ImageReference name = ImageReference.Parse(image);
        ConsulBuild? build = ConsulBuild.Parse(reported)
            ?? (name is { IsConsul: true, Version: { } tag } ? new(tag) : null);
        return build is not null && name.IsEnterprise ? build with { IsEnterprise = true } : build;
    }
}
