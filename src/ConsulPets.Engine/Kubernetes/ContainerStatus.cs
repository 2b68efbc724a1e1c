using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>What the kubelet reports about one container of a Pod.</summary>
internal sealed class ContainerStatus
{
    private ContainerStatus(JsonElement status, bool isInit)
    {
        Name = status.Text("name");
        IsInit = isInit;
        IsReady = status.Is("ready");
        WaitsForStartupProbe = status.Find("started") is { ValueKind: JsonValueKind.False };
        Restarts = status.Count("restartCount");
        IsRunning = status.Find("state", "running") is not null;
        RunningSince = status.Time("state", "running", "startedAt");
        IsWaiting = status.Find("state", "waiting") is not null;
        WaitingReason = status.TextOrNull("state", "waiting", "reason");
        WaitingMessage = status.TextOrNull("state", "waiting", "message");
        End = ParseEnd(status.Find("state", "terminated"));
        PreviousEnd = ParseEnd(status.Find("lastState", "terminated"));
        Id = status.Text("containerID");
        Image = status.Text("image");
        ImageId = status.Text("imageID");
        MemoryLimit = status.TextOrNull("resources", "limits", "memory");
    }

    /// <summary>The status of a container about which the kubelet has reported nothing yet.</summary>
    public static ContainerStatus Missing { get; } = new(default, isInit: false);

    public string Name { get; }

    public bool IsInit { get; }

    public bool IsReady { get; }

    public bool WaitsForStartupProbe { get; }

    public int Restarts { get; }

    public bool IsRunning { get; }

    public DateTimeOffset? RunningSince { get; }

    public bool IsWaiting { get; }

    public string? WaitingReason { get; }

    public string? WaitingMessage { get; }

    /// <summary>Null unless the current state is "terminated".</summary>
    public ContainerEnd? End { get; }

    public ContainerEnd? PreviousEnd { get; }

    /// <summary>How the latest completed run has ended, whatever the current state is.</summary>
    public ContainerEnd? LastEnd => End ?? PreviousEnd;

    public string Id { get; }

    public string Image { get; }

    public string ImageId { get; }

    /// <summary>The limit in effect, which can differ from the specification during a resize.</summary>
    public string? MemoryLimit { get; }

    /// <summary>Returns the statuses of a Pod, with the init containers first.</summary>
    public static ContainerStatus[] ReadAll(JsonElement pod) =>
        [.. List(pod).Select(static item => new ContainerStatus(item.Json, item.IsInit))];

    /// <summary>Returns the status of one container, or <see cref="Missing"/>.</summary>
    public static ContainerStatus Read(JsonElement pod, string name) =>
        List(pod)
            .Where(item => item.Json.Text("name") == name)
            .Select(static item => new ContainerStatus(item.Json, item.IsInit))
            .LastOrDefault(Missing);

    private static IEnumerable<(JsonElement Json, bool IsInit)> List(JsonElement pod) =>
        pod.Items("status", "initContainerStatuses")
            .Select(static status => (status, true))
            .Concat(pod.Items("status", "containerStatuses").Select(static status => (status, false)));

    private static ContainerEnd? ParseEnd(JsonElement? termination) =>
        termination is { } end
            ? new(
                end.Count("exitCode"),
                end.Text("reason"),
                end.Text("message"),
                end.Time("startedAt"),
                end.Time("finishedAt")
            )
            : null;
}

/// <param name="Message">It can be the end of the container's log, which can contain secrets.</param>
internal sealed record ContainerEnd(
    int Code,
    string Reason,
    string Message,
    DateTimeOffset? Started,
    DateTimeOffset? Finished
)
{
    public bool IsOutOfMemory => Reason == "OOMKilled";
}
