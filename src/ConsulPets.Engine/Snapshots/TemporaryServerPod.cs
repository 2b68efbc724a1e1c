using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Builds the Pod of a <see cref="TemporaryServer"/>.</summary>
internal static class TemporaryServerPod
{
    public const int HttpPort = 8500;

    public const string Container = "consul";

    private const int DeadlineSeconds = 3600;
    private const string Volume = "tmp";
    private const string Folder = "/tmp";

    // The server must contact nothing that a snapshot names, as in backup.sh. Without the mesh, it leaves Vault and AWS
    // alone, and without peering, the peers. Consul rejects that setting before 1.13, and only the program knows its
    // version. The closed proxy stops other requests, such as those of a link to HCP. A webhook can change the
    // variables of the Pod, so the script sets them.
    private const string IsolationScript =
        "unset http_proxy https_proxy no_proxy NO_PROXY; "
        + "export HTTP_PROXY=http://127.0.0.1:9 HTTPS_PROXY=http://127.0.0.1:9; "
        + """ "$0" version | grep -Eq '^Consul v?1\.([0-9]|1[0-2])\.' ||"""
        + """ set -- "$@" '-hcl=peering { enabled = false }'; """
        + "exec \"$0\" \"$@\"";

    /// <param name="workload">The set in the cluster.</param>
    /// <param name="license">The setting <c>license_path</c> of the servers.</param>
    /// <param name="image">Null for the image of the set.</param>
    /// <param name="options">More options for the server. They override the others.</param>
    public static JsonObject Build(
        string name,
        ObservedWorkload workload,
        JsonElement json,
        string? license = null,
        string? image = null,
        params string[] options
    )
    {
        JsonElement template = json.GetProperty("spec").GetProperty("template");
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        var container = new JsonObject
        {
            ["name"] = Container,
            ["image"] = image,
            ["command"] = new JsonArray([
                .. BuildCommand(ConsulDetector.GetProgram(server), name)
                    .Concat(options)
                    .Select(static word => (JsonNode)word),
            ]),
            ["env"] = new JsonArray(
                // Without the stack, the end of the log contains the reason of a crash. Kubernetes copies the end into
                // the status.
                HelperPod.CreateVariable("GOTRACEBACK", "none")
            ),
            ["terminationMessagePolicy"] = "FallbackToLogsOnError",
            ["volumeMounts"] = new JsonArray(HelperPod.CreateMount(Volume, Folder)),
        };
        JsonObject spec = HelperPod.BuildSpec(template, server, container, HelperPod.CreateEmptyVolume(Volume));
        HelperPod.AddLicense(spec, template, server, license);
        spec["activeDeadlineSeconds"] = DeadlineSeconds;

        // A deletion then does not wait for the kubelet, and the next test can use the name at once.
        spec["terminationGracePeriodSeconds"] = 0;
        JsonObject owner = HelperPod.CreateOwnerReference(KubernetesResource.FromKind(workload.Kind), json);
        return Sidecars.DisableInjection(HelperPod.Build(name, workload.Namespace, owner, template, spec));
    }

    // Without ACLs, the server serves everything to everybody, so it listens only inside its Pod.
    private static string[] BuildCommand(string program, string name) =>
        [
            "sh",
            "-c",
            IsolationScript,
            program,
            "agent",
            "-server",
            "-bootstrap",
            $"-node={name}",
            $"-data-dir={Folder}/consul",
            "-bind=127.0.0.1",
            "-client=127.0.0.1",
            "-hcl=ports { dns = -1, grpc = -1, serf_wan = -1 }",
            "-hcl=connect { enabled = false }",
            "-hcl=performance { raft_multiplier = 1 }",
        ];
}
