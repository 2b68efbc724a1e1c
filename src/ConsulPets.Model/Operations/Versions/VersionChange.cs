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
    public bool HasNoUpgradedServer => !Servers.Any(server => server.Pod.Image == Image || server.Build == To);

    /// <summary>Whether the servers get a newer version, which none of them runs yet.</summary>
    public bool IsUpgrade => HasNoUpgradedServer && To is not null && To.Number > From.Number;

    /// <summary>
    /// Whether a rollback can be an upgrade. With an unknown version, it can if the last upgrade started from the
    /// present image.
    /// </summary>
    public bool CanBeUpgrade =>
        IsUpgrade || (HasNoUpgradedServer && To is null && Workload.UpgradeSnapshot?.Image == FromImage);

    /// <summary>Returns the change. Null if no server works, so that the present version is unknown.</summary>
    /// <param name="reportedVersion">What the Consul program in the image reports. Null to rely on the tag.</param>
    public static VersionChange? Find(PetSetObservation set, string image, string? reportedVersion = null)
    {
        var matcher = new ServerMatcher(set);
        (ObservedPod Pod, ConsulBuild Build)[] servers =
        [
            .. from pod in set.Pods
            let build = FindRunningBuild(matcher, pod)
            where build is not null
            orderby build.Number
            select (pod, build),
        ];
        if (servers is not [var oldestServer, ..])
        {
            return null;
        }

        // If the present name does not show the edition, the new one need not show it either.
        bool hidesEdition =
            ConsulBuild.Parse(reportedVersion) is null
            && oldestServer.Build.IsEnterprise
            && !ImageReference.Parse(oldestServer.Pod.Image).IsEnterprise;
        string? recordedVersion =
            set.Workload.UpgradeSnapshot is { } snapshot && snapshot.Image == image ? snapshot.Version : null;
        ConsulBuild? targetBuild = FindBuild(image, reportedVersion)
            ?? FindBuild(image, recordedVersion)
            ?? servers.FirstOrDefault(server => server.Pod.Image == image).Build;
        if (hidesEdition && targetBuild is not null)
        {
            targetBuild = targetBuild with { IsEnterprise = true };
        }

        return new VersionChange(set.Workload, servers, image, targetBuild)
        {
            HasLeader = set.Consul is { HasLeader: true },
        };
    }

    /// <summary>Returns the version in an image. Null if neither its program nor its tag shows it.</summary>
    public static ConsulBuild? FindBuild(string image, string? reportedVersion)
    {
        ImageReference reference = ImageReference.Parse(image);
        ConsulBuild? build = ConsulBuild.Parse(reportedVersion);
        if (build is null && reference is { IsConsul: true, Version: { } version })
        {
            build = new ConsulBuild(version);
        }
        return build is not null && reference.IsEnterprise ? build with { IsEnterprise = true } : build;
    }

    private static ConsulBuild? FindRunningBuild(ServerMatcher matcher, ObservedPod pod)
    {
        if (pod.Running && matcher.FindMember(pod) is { Status: ConsulMemberStatus.Alive } member)
        {
            return FindBuild(pod.Image, member.Build);
        }

        return pod.Ready ? FindBuild(pod.Image, reportedVersion: null) : null;
    }
}
