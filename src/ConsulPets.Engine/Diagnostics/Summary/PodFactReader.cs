using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes a Pod and its containers. It judges nothing.</summary>
internal sealed partial class PodFactReader(InstalledPod pod, DateTimeOffset now)
{
    private static readonly string[] Probes = ["startup", "readiness", "liveness"];

    private readonly JsonElement spec = pod.Json.Find("spec") ?? default;
    private readonly bool hasSucceeded = pod.Json.Text("status", "phase") == "Succeeded";

    public PodFacts Read()
    {
        IEnumerable<PodFact> values = hasSucceeded
            ? [new PodFact("state", "Succeeded")]
            : [.. ReadState(), .. pod.Containers.SelectMany(ReadContainer), .. ReadDetails(), .. ReadOptions()];
        return new PodFacts(CreateLabel(), [.. values.Where(static value => value.Text.Length > 0)])
        {
            IsFaulty =
                !hasSucceeded && (!pod.State.IsReady || pod.State.Problem is not null || pod.State.Crash is not null),
        };
    }

    private string CreateLabel()
    {
        int restarts = pod.Containers.Sum(container => pod.FindStatus(container).Restarts);
        string?[] parts =
        [
            pod.State.Node,
            hasSucceeded ? null : pod.State.Address,
            $"age={Fact.FormatAge(now - pod.State.Created)}",
            restarts > 0 ? $"restarts={restarts}" : null,
        ];
        return $"{pod.State.Name} ({string.Join(' ', parts.OfType<string>())})";
    }

    private IEnumerable<PodFact> ReadState()
    {
        string?[] state =
        [
            pod.Json.Text("status", "phase"),
            pod.Json.TextOrNull("status", "reason"),
            pod.Json.IsDeleting() ? "terminating" : null,
            pod.State.IsReady ? "ready" : "not ready",
            pod.State.IsUnschedulable ? pod.State.Problem : pod.State.UnreadyReason,
            .. pod.Containers.Where(container => !IsFinishedInit(container)).Select(DescribeState),
        ];
        yield return new PodFact("state", string.Join(", ", state.OfType<string>()));

        string?[] network =
        [
            spec.Is("hostNetwork") ? "hostNetwork" : null,
            $"dnsPolicy={spec.Text("dnsPolicy")}",
            .. spec.Texts("dnsConfig", "nameservers").Select(static server => $"nameserver={server}"),
            .. spec.Texts("dnsConfig", "searches").Select(static domain => $"search={domain}"),
            .. spec.Items("dnsConfig", "options").Select(static item => $"{item.Text("name")}:{item.Text("value")}"),
            .. spec.Items("hostAliases")
                .Select(static item => $"{string.Join(',', item.Texts("hostnames"))}={item.Text("ip")}"),
        ];
        yield return new PodFact("network", string.Join(' ', network.OfType<string>()));
    }

    private IEnumerable<PodFact> ReadDetails()
    {
        yield return new PodFact("placement", string.Join(' ', ReadPlacement()), IsDetail: !pod.State.IsUnschedulable);
        IEnumerable<string> claimVolumes = spec.Items("volumes")
            .Where(static volume => volume.Find("persistentVolumeClaim") is not null)
            .Select(static volume => volume.Text("name"));
        yield return new PodFact("volumes with claims", string.Join(' ', claimVolumes), IsDetail: true);
        yield return new PodFact("other volumes", string.Join(' ', ReadVolumes()), IsDetail: true);

        IEnumerable<string> identity = FormatIds(spec)
            .Prepend($"serviceAccount={spec.TextOrNull("serviceAccountName") ?? "default"}");
        yield return new PodFact("identity", string.Join(' ', identity), IsDetail: true);
    }

    private IEnumerable<string> ReadPlacement()
    {
        const string Required = "requiredDuringSchedulingIgnoredDuringExecution";
        ObservedPlacement placement = PlacementReader.ParseTemplate(pod.Json);

        // A DaemonSet ties each Pod to its node by name, which is no difference.
        var nodeRules = placement.NodeAffinity.SelectMany(static term => term.Requirements);
        return
        [
            .. placement.NodeSelector.Select(static label => $"{label.Key}={label.Value}"),
            .. nodeRules.Where(static rule => rule.Key != "metadata.name").Select(static rule => $"{rule}"),
            .. spec.Items("affinity", "podAntiAffinity", Required)
                .Select(static rule => $"antiAffinity={rule.Text("topologyKey")}"),
            .. spec.Items("topologySpreadConstraints")
                .Select(static rule => $"spread={rule.Text("topologyKey")}/{rule.Text("whenUnsatisfiable")}"),
        ];
    }

    // The name of the volume with the ServiceAccount's token differs in each Pod.
    private IEnumerable<string> ReadVolumes() =>
        from volume in spec.Items("volumes")
        from source in volume.EnumerateObject()
        where source.Name is not ("name" or "projected" or "downwardAPI" or "persistentVolumeClaim")
        let origin = source.Value.TextOrNull("secretName") ?? source.Value.TextOrNull("path")
        select $"{volume.Text("name")}({source.Name}{(origin is null ? null : $" {origin}")})";

    // The kubelet mounts a ConfigMap or a Secret read-only, whatever the container asks for.
    private IEnumerable<string> ReadMounts(JsonElement container) =>
        from mount in container.Items("volumeMounts")
        join volume in spec.Items("volumes") on mount.Text("name") equals volume.Text("name")
        where !mount.Text("mountPath").StartsWith("/var/run/secrets/kubernetes.io", StringComparison.Ordinal)
        let source = volume
            .EnumerateObject()
            .Select(static field => field.Name)
            .FirstOrDefault(static name => name != "name")
        let isReadOnly = mount.Is("readOnly") || source is "configMap" or "secret" or "projected" or "downwardAPI"
        select $"{mount.Text("mountPath")}={mount.Text("name")}({source}{(isReadOnly ? ",read-only" : null)})";

    private IEnumerable<PodFact> ReadContainer(JsonElement container)
    {
        string name = container.Text("name");
        ContainerStatus status = pod.FindStatus(container);
        if (IsFinishedInit(container))
        {
            yield break;
        }

        string[] resources =
        [
            .. container.Map("resources", "limits").Select(static limit => $"{limit.Key}Limit={limit.Value}"),
            .. container.Map("resources", "requests").Select(static request => $"{request.Key}Request={request.Value}"),
        ];
        string[] summary = [container.Text("image"), .. resources, .. FormatIds(container)];
        yield return new PodFact($"container {name}", string.Join(' ', summary));
        yield return new PodFact(
            $"{name} ports",
            string.Join(' ', container.Items("ports").Select(FormatPort).Distinct())
        );

        if (pod.State.Container == name && (pod.State.Crash is not null || pod.State.Problem is not null))
        {
            yield return new PodFact($"{name} mounts", string.Join(' ', ReadMounts(container)));
        }

        foreach (string probe in Probes)
        {
            string text = DescribeProbe(container.Find($"{probe}Probe") ?? default, pod.IsConsul(container));
            yield return new PodFact($"{name} {probe} probe", text, IsDetail: status.IsReady && probe != "readiness");
        }

        IEnumerable<Setting> calledPorts =
            from variable in container.Items("env")
            where pod.IsConsul(container) && variable.Text("name") is "CONSUL_GRPC_PORT" or "CONSUL_HTTP_PORT"
            select new Setting(variable.Text("name"), variable.TextOrNull("value"));
        yield return new PodFact($"{name} calls", string.Join(' ', calledPorts));

        IEnumerable<string> variables = container.Items("env").Select(static variable => variable.Text("name"));
        yield return new PodFact($"{name} variables", string.Join(' ', variables), IsDetail: true);
    }

    private IEnumerable<PodFact> ReadOptions()
    {
        foreach (JsonElement container in pod.ConsulContainers.Where(container => !IsFinishedInit(container)))
        {
            string name = container.Text("name");
            IEnumerable<string> options = CommandLines
                .Read(container)
                .Where(static setting => setting.Path.StartsWith('-'))
                .Select(static setting => $"{setting}");
            foreach ((string line, int index) in Fact.Wrap(options).Select(static (line, index) => (line, index)))
            {
                yield return new PodFact(index == 0 ? $"{name} options" : $"{name} options {index + 1}", line, true);
            }
        }
    }

    private bool IsFinishedInit(JsonElement container) => pod.FindStatus(container) is { IsReady: true, End: not null };

    // Returns null for a container that has no status yet, or has been ready since its first start.
    private string? DescribeState(JsonElement container)
    {
        ContainerStatus status = pod.FindStatus(container);
        if (status == ContainerStatus.Missing || status is { IsReady: true, LastEnd: null })
        {
            return null;
        }

        string state = status.WaitingReason ?? "ended";
        if (status.IsRunning)
        {
            state = status.IsReady ? "ready" : "running unready";
        }

        string? exit = status.LastEnd is { } end ? $" (last exit: {end.Code} {end.Reason})" : null;
        return $"'{container.Text("name")}' {state}{exit}";
    }

    private static string FormatPort(JsonElement port)
    {
        string? protocol = port.Text("protocol") is "" or "TCP" ? null : $"/{port.Text("protocol")}";
        string? hostPort = port.Count("hostPort") > 0 ? $"(hostPort={port.Count("hostPort")})" : null;
        string? name = port.TextOrNull("name") is { } text ? $"{text}:" : null;
        return $"{name}{port.Count("containerPort")}{protocol}{hostPort}";
    }

    // A script can contain secrets, so only the addresses that it calls are shown, and only for Consul.
    private static string DescribeProbe(JsonElement probe, bool isConsul)
    {
        if (probe.Find("httpGet") is { } http)
        {
            string? path = isConsul ? http.Text("path").Split('?')[0] : null;
            return $"{http.Text("scheme")} port {http.Find("port")} {path}";
        }

        if ((probe.Find("tcpSocket") ?? probe.Find("grpc")) is { } socket)
        {
            return $"connects to port {socket.Find("port")}";
        }

        string script = string.Join(' ', probe.Texts("exec", "command"));
        string[] addresses = [.. AddressPattern().Matches(script).Select(static match => match.Value).Distinct()];
        if (isConsul && addresses.Length > 0)
        {
            return $"calls {string.Join(' ', addresses)}";
        }

        return script.Length > 0 ? "runs a command" : string.Empty;
    }

    private static IEnumerable<string> FormatIds(JsonElement owner) =>
        from field in (string[])["runAsUser", "fsGroup"]
        let id = owner.Number("securityContext", field)
        where id is not null
        select $"{field}={id}";

    [GeneratedRegex("""https?://(?>[^\s"'\\;|)@]+)(?!@)""", RegexOptions.CultureInvariant)]
    private static partial Regex AddressPattern();
}
