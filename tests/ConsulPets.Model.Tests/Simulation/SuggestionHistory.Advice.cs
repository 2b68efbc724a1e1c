using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The rules for advice itself, and a fault that only the log shows.</summary>
internal sealed partial class SuggestionHistory
{
    // A command can be killed, and one server after another can need it.
    private const int MostRepetitions = 8;

    private readonly Dictionary<Suggestion, int> repetitions = new(
        EqualityComparer<Suggestion>.Create(
            static (suggestion, other) => TextOf(suggestion!) == TextOf(other!),
            static _ => 0
        )
    );

    /// <summary>Replaces a suggestion, to prove that the rules notice a wrong one.</summary>
    public Func<Suggestion, Suggestion> Advise { get; init; } = static suggestion => suggestion;

    private bool HasDamage =>
        cluster.Servers.GroupBy(static server => server.Name).Any(static same => same.Last().IsDamaged);

    private static string TextOf(Suggestion suggestion) => suggestion.Text(Given.StatefulSet());

    private void Judge(Suggestion[] suggestions)
    {
        OperationObservation now = Observe(null);
        foreach (Suggestion suggestion in suggestions)
        {
            // A command repeats its check for some seconds.
            if (RequestOf(suggestion) is { } request && OperationPlanner.Decide(request, now).Refusal is { } refusal)
            {
                Rule(
                    WaitRules.CanPassSoon(refusal, now.Set),
                    $"a suggestion is refused: {TextOf(suggestion)}: {refusal.Message}"
                );
            }

            if (
                cluster.Now > Quiet
                && store.State is null
                && suggestion == suggestions[0]
                && suggestion is not (Suggestion.Show or Suggestion.Wait)
            )
            {
                repetitions[suggestion] = repetitions.GetValueOrDefault(suggestion) + 1;
                Rule(
                    repetitions[suggestion] <= MostRepetitions,
                    $"the suggestions go in a circle: {TextOf(suggestion)}"
                );
            }
        }
    }

    private OperationRequest? RequestOf(Suggestion suggestion) =>
        suggestion switch
        {
            Suggestion.Restart restart => Request(OperationKind.Restart) with
            {
                Pets = restart.Servers,
                NoWait = !restart.Waits,
            },
            Suggestion.Reset reset => Request(OperationKind.Reset) with { Pets = reset.Servers },
            Suggestion.Resize resize => Request(OperationKind.Resize) with
            {
                Replicas = resize.Replicas,
                Volumes = resize.Volumes,
                Waivers = new() { Limits = resize.Replicas % 2 == 0 },
            },
            Suggestion.Resume resume => Request(OperationKind.Resume) with { Replicas = resume.Replicas },
            Suggestion.Preview preview => RequestOf(preview.Command) is { } forced
                ? forced with
                {
                    Waivers = Waivers.Of(forced, force: true),
                }
                : null,
            Suggestion.Suspend => Request(OperationKind.Suspend),
            Suggestion.Update update => Request(OperationKind.Update) with
            {
                TemplateHash = update.Image ?? cluster.Template,
                UnhealthyFirst = update.UnhealthyFirst,
            },
            Suggestion.Undo => Request(OperationKind.Undo) with { TemplateHash = "rev-1" },
            _ => null,
        };

    // The others have the data.
    private void Damage()
    {
        if (
            random.Percent(5)
            && cluster.Voters > 2
            && IsHealthy()
            && !HasDamage
            && !(cluster.State?.TargetReplicas < cluster.Replicas)
            && cluster.Pods.TrueForAll(static pod => pod.IsReady)
        )
        {
            SimPod pod = cluster.Pods[random.Next(cluster.Pods.Count)];
            cluster.Say($"the files of {pod.Name} are damaged");
            pod.Server.IsDamaged = true;
            cluster.DeletePod(pod);
        }
    }

    private bool IsCrashing(string name) =>
        cluster.PodNamed(name) is { Server.IsDamaged: true, IsDeleting: false, IsStuck: false } pod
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
                    new("consul", false, null, 3, null, new(1, "Error", SimCluster.At(cluster.Now), TimeSpan.Zero)),
                ],
            }
            : pod;

    private Evidence Evidence() =>
        new()
        {
            Logs =
            [
                .. from pod in cluster.Pods
                where IsCrashing(pod.Name)
                select new LogEnd(
                    pod.Name,
                    "consul",
                    [new(ConsulLogLevel.Error, "Failed to start Raft: invalid database")]
                ),
            ],
        };
}
