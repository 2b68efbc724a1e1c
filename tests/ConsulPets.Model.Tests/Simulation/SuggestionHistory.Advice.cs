using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The rules for advice itself, and a fault that only the log shows.</summary>
internal sealed partial class SuggestionHistory
{
    // A command can be killed, and one server after another can need it.
    private const int MaxRepetitions = 8;

    private readonly Dictionary<Suggestion, int> repetitions = new(
        EqualityComparer<Suggestion>.Create(
            static (suggestion, other) => Describe(suggestion!) == Describe(other!),
            static _ => 0
        )
    );

    /// <summary>Replaces a suggestion, to prove that the rules notice a wrong one.</summary>
    public Func<Suggestion, Suggestion> Advise { get; init; } = static suggestion => suggestion;

    private bool HasDamage =>
        cluster
            .Servers.GroupBy(static server => server.Name)
            .Any(static serversWithName => serversWithName.Last().IsDamaged);

    private static string Describe(Suggestion suggestion) => suggestion.ToCommandText(Given.StatefulSet());

    private void CheckSuggestions(Suggestion[] suggestions)
    {
        OperationObservation observation = Observe(null);
        foreach (Suggestion suggestion in suggestions)
        {
            // A command repeats its check for some seconds.
            if (
                ToRequest(suggestion) is { } request
                && OperationPlanner.Decide(request, observation).Refusal is { } refusal
            )
            {
                Require(
                    WaitRules.IsTransientRefusal(refusal, observation.Set),
                    $"a suggestion is refused: {Describe(suggestion)}: {refusal.Message}"
                );
            }

            if (
                cluster.Now > FailuresEndAt
                && store.State is null
                && suggestion == suggestions[0]
                && suggestion is not (Suggestion.Show or Suggestion.Wait)
            )
            {
                repetitions[suggestion] = repetitions.GetValueOrDefault(suggestion) + 1;
                Require(
                    repetitions[suggestion] <= MaxRepetitions,
                    $"the suggestions go in a circle: {Describe(suggestion)}"
                );
            }
        }
    }

    private OperationRequest? ToRequest(Suggestion suggestion) =>
        suggestion switch
        {
            Suggestion.Restart restart => CreateRequest(OperationKind.Restart) with
            {
                NamedServers = restart.Servers,
                NoWait = !restart.Waits,
            },
            Suggestion.Reset reset => CreateRequest(OperationKind.Reset) with { NamedServers = reset.Servers },
            Suggestion.Resize resize => CreateRequest(OperationKind.Resize) with
            {
                Replicas = resize.Replicas,
                Volumes = resize.Volumes,
                Waivers = new() { Limits = resize.Replicas % 2 == 0 },
            },
            Suggestion.Resume resume => CreateRequest(OperationKind.Resume) with { Replicas = resume.Replicas },
            Suggestion.Preview preview => ToRequest(preview.Command) is { } request
                ? request with
                {
                    Waivers = Waivers.Create(request, force: true),
                }
                : null,
            Suggestion.Suspend => CreateRequest(OperationKind.Suspend),
            Suggestion.Update update => CreateRequest(OperationKind.Update) with
            {
                TemplateHash = update.Image ?? cluster.Template,
                UnhealthyFirst = update.UnhealthyFirst,
            },
            Suggestion.Undo => CreateRequest(OperationKind.Undo) with { TemplateHash = "rev-1" },
            _ => null,
        };

    // Damages a volume only while the other servers have its data.
    private void MaybeDamageVolume()
    {
        bool isScalingDown =
            cluster.State is { TargetReplicas: int targetReplicas } && targetReplicas < cluster.Replicas;
        if (
            random.Percent(5)
            && cluster.Voters > 2
            && IsHealthy()
            && !HasDamage
            && !isScalingDown
            && cluster.Pods.TrueForAll(static pod => pod.IsReady)
        )
        {
            SimPod pod = cluster.Pods[random.Next(cluster.Pods.Count)];
            cluster.Log($"the files of {pod.Name} are damaged");
            pod.Server.IsDamaged = true;
            cluster.DeletePod(pod);
        }
    }

    private bool IsCrashing(string name) =>
        cluster.FindPod(name) is { Server.IsDamaged: true, IsDeleting: false, IsStuck: false } pod
        && cluster.Now > pod.StartsAt;

    private ObservedPod WithCrashes(ObservedPod pod) =>
        IsCrashing(pod.Name)
            ? pod with
            {
                Phase = "CrashLoopBackOff",
                PhaseDetail = "the container exited with code 1",
                Restarts = 3,
                Containers =
                [
                    new("consul", false, null, 3, null, new(1, "Error", SimCluster.ToTime(cluster.Now), TimeSpan.Zero)),
                ],
            }
            : pod;

    private Evidence CollectEvidence() =>
        new()
        {
            Logs =
            [
                .. from pod in cluster.Pods
                where IsCrashing(pod.Name)
                select new LogTail(
                    pod.Name,
                    "consul",
                    [new(ConsulLogLevel.Error, "Failed to start Raft: invalid database")]
                ),
            ],
        };
}
