using System.Text.Json;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Corrects settings in old manifests with which a Consul server does not work, or loses its data or identity.
/// </summary>
internal static class ConsulServerRules
{
    private const int GracePeriodSeconds = 30;
    private const string SystemCertificates = "/etc/ssl/certs";

    // The 2016 article's example uses one of these.
    private static readonly string[] PublicResolvers = ["8.8.8.8", "8.8.4.4", "1.1.1.1", "1.0.0.1", "9.9.9.9"];

    private static readonly string[] UsualDataFolders =
    [
        "/data",
        PetSetVolumes.DataFolder,
        "/consul-data",
        "/var/consul",
        "/var/lib/consul",
        "/opt/consul",
    ];

    /// <param name="index">The index of the container that runs the server.</param>
    /// <param name="configMaps">The ConfigMaps in the manifest that the workload uses.</param>
    public static void Convert(EditableObject item, int index, IReadOnlyList<JsonElement> configMaps)
    {
        ManifestMap podSpec = item.FindMapAt("spec", "template", "spec")!;
        ManifestMap container = item.GetMaps(podSpec, "containers")[index];
        string path = FormattableString.Invariant($"spec.template.spec.containers[{index}]");
        CorrectGracePeriod(item, podSpec);
        CorrectPullPolicy(item, container, path);
        CheckImage(item, container, path);
        RemovePublicResolvers(item, container, path);
        RemoveHostCertificates(item, podSpec, container, path);
        string? dataFolder = DataFolder.Find(
            item.Json.PodSpec().Items("containers").ElementAt(index),
            configMaps.SelectMany(static map => map.Map("data").Values)
        );
        CorrectDataVolume(item, podSpec, container, path, dataFolder);
        CheckBootstrapExpect(item, container, path, index);
    }

    private static void CorrectGracePeriod(EditableObject item, ManifestMap podSpec)
    {
        if (item.FindScalar(podSpec, "terminationGracePeriodSeconds") is { Text: "0" } scalar)
        {
            item.Change(
                scalar,
                "spec.template.spec.terminationGracePeriodSeconds",
                GracePeriodSeconds,
                "with 0, the server cannot leave the cluster, and the next Pod of the same name can start "
                    + "while the old one still runs"
            );
        }
    }

    private static void CorrectPullPolicy(EditableObject item, ManifestMap container, string path)
    {
        if (item.FindScalar(container, "imagePullPolicy") is { Text: "Always" } scalar)
        {
            item.Change(
                scalar,
                $"{path}.imagePullPolicy",
                "IfNotPresent",
                "with Always, a server cannot restart while the registry is unavailable, "
                    + "and can restart with another version"
            );
        }
    }

    private static void CheckImage(EditableObject item, ManifestMap container, string path)
    {
        if (item.FindScalar(container, "image") is not { } image)
        {
            return;
        }

        if (
            image.Text.Split(':')[0] is "consul" or "docker.io/consul" or "library/consul" or "docker.io/library/consul"
        )
        {
            item.Warn(
                image,
                $"{path}.image",
                $"the image '{image.Text}' has no new versions since 1.15, so use hashicorp/consul with a version"
            );
        }
        else if (ImageReference.Parse(image.Text).IsFloating)
        {
            item.Warn(
                image,
                $"{path}.image",
                $"the image '{image.Text}' has no version, so servers can restart with different versions"
            );
        }
    }

    private static void RemovePublicResolvers(EditableObject item, ManifestMap container, string path)
    {
        if (item.FindList(container, "args") is not { } arguments)
        {
            return;
        }

        const string Reason =
            "a public DNS server cannot resolve names of the cluster, and many clusters block it. "
            + "If you need a recursor, add your own to the configuration";
        for (int index = 0; index < arguments.Items.Count; index++)
        {
            string text = GetText(arguments.Items[index]);
            if (PublicResolvers.Any(address => text == $"-recursor={address}" || text == $"--recursor={address}"))
            {
                item.Remove(arguments, index, $"{path}.args", Reason);
            }
            else if (
                text is "-recursor" or "--recursor"
                && index + 1 < arguments.Items.Count
                && PublicResolvers.Contains(GetText(arguments.Items[index + 1]))
            )
            {
                item.Remove(arguments, index, $"{path}.args", Reason);
                index++;
                item.Remove(arguments, index, $"{path}.args", "the value of -recursor");
            }
        }
    }

    private static void RemoveHostCertificates(
        EditableObject item,
        ManifestMap podSpec,
        ManifestMap container,
        string path
    )
    {
        ManifestMap[] mounts = item.GetMaps(container, "volumeMounts");
        ManifestMap[] volumes = item.GetMaps(podSpec, "volumes");
        for (int index = 0; index < mounts.Length; index++)
        {
            string? name = item.FindText(mounts[index], "name");
            int volumeIndex = Array.FindIndex(volumes, volume => item.FindText(volume, "name") == name);
            bool mountsCertificates = item.FindText(mounts[index], "mountPath")?.TrimEnd('/') is SystemCertificates;
            if (!mountsCertificates || volumeIndex < 0 || item.FindMap(volumes[volumeIndex], "hostPath") is null)
            {
                continue;
            }

            item.Remove(
                item.FindList(container, "volumeMounts")!,
                index,
                $"{path}.volumeMounts",
                "the hostPath folder hides the CA certificates of the image, and its file names do not work with TLS"
            );
            if (GetMountedVolumes(item).Count(volumeName => volumeName == name) == 1)
            {
                item.Remove(
                    item.FindList(podSpec, "volumes")!,
                    volumeIndex,
                    "spec.template.spec.volumes",
                    "no container mounts the volume now, and clusters with Pod security standards "
                        + "reject hostPath volumes"
                );
            }
        }
    }

    private static IEnumerable<string> GetMountedVolumes(EditableObject item) =>
        ((string[])["initContainers", "containers"])
            .SelectMany(field => item.Json.PodSpec().Items(field))
            .SelectMany(static container => container.Items("volumeMounts"))
            .Select(static mount => mount.Text("name"));

    private static void CorrectDataVolume(
        EditableObject item,
        ManifestMap podSpec,
        ManifestMap container,
        string path,
        string? dataFolder
    )
    {
        ManifestMap[] mounts = item.GetMaps(container, "volumeMounts");
        if (dataFolder is null)
        {
            item.Warn(
                container.Entries[0].Key,
                $"{path}.volumeMounts",
                "the manifest does not show where Consul stores its data, so check that a volume is mounted at "
                    + "the folder in its setting 'data_dir'"
            );
            return;
        }

        ManifestMap? dataMount = Array.Find(mounts, mount =>
            DataFolder.IsIn(dataFolder, item.FindText(mount, "mountPath") ?? string.Empty)
        );
        if (dataMount is not null)
        {
            CheckDataVolume(item, podSpec, dataMount);
            return;
        }

        int[] candidates =
        [
            .. Enumerable
                .Range(0, mounts.Length)
                .Where(index => UsualDataFolders.Contains(item.FindText(mounts[index], "mountPath")?.TrimEnd('/'))),
        ];
        if (candidates is [int mountIndex] && item.FindScalar(mounts[mountIndex], "mountPath") is { } mountPath)
        {
            item.Change(
                mountPath,
                FormattableString.Invariant($"{path}.volumeMounts[{mountIndex}].mountPath"),
                dataFolder,
                "Consul stores its data in this folder"
            );
            CheckDataVolume(item, podSpec, mounts[mountIndex]);
        }
        else
        {
            item.Warn(
                container.Entries[0].Key,
                $"{path}.volumeMounts",
                $"no volume is mounted at {dataFolder}, where Consul stores its data, "
                    + "so a restart of the container deletes the data"
            );
        }
    }

    private static void CheckDataVolume(EditableObject item, ManifestMap podSpec, ManifestMap mount)
    {
        ManifestMap[] volumes = item.GetMaps(podSpec, "volumes");
        int index = Array.FindIndex(volumes, volume => item.FindText(volume, "name") == item.FindText(mount, "name"));
        if (index >= 0 && volumes[index].FindEntry("emptyDir") is { } emptyDir && item.NewKind == "StatefulSet")
        {
            item.Warn(
                emptyDir.Key,
                FormattableString.Invariant($"spec.template.spec.volumes[{index}].emptyDir"),
                "deleting the Pod deletes the data of the server. To keep the data, use a volume claim template"
            );
        }
    }

    private static void CheckBootstrapExpect(EditableObject item, ManifestMap container, string path, int index)
    {
        JsonElement json = item.Json.PodSpec().Items("containers").ElementAt(index);
        if (item.NewKind != "StatefulSet" || item.Json.Number("spec", "replicas") is not { } replicas)
        {
            return;
        }

        if (BootstrapSettings.ReadArgument(json) is { } bootstrapExpect && bootstrapExpect != replicas)
        {
            item.Warn(
                container.Entries[0].Key,
                $"{path}.args",
                FormattableString.Invariant(
                    $"-bootstrap-expect is {bootstrapExpect}, but the set has {replicas} replicas. "
                ) + "With fewer replicas, the servers never elect a leader. With more, they can form two clusters"
            );
        }
    }

    private static string GetText(ManifestNode node) =>
        node.Value is ManifestScalar scalar ? scalar.Text : string.Empty;
}
