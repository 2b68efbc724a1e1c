using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>
/// Random commands under random faults on one set. The seed decides the draws, but not the timing. An odd seed secures
/// the set.
/// </summary>
internal sealed class Storm : IDisposable
{
    // A mirror turns reloads and resizes into new Pods, so even a short storm has rounds without it.
    private const int RoundsWithoutMirror = 3;

    private readonly TestNamespace ns;
    private readonly int seed;
    private readonly bool drains;
    private readonly Timeline timeline;
    private readonly ServerWatch watch;
    private readonly Referee referee;
    private readonly Healer healer;
    private Dictionary<string, string> facts = [];
    private string allowedLeaseHolder = string.Empty;
    private Witness? witness;
    private RegistryMirror? mirror;

    public Storm(TestNamespace ns, int seed, bool drains, Timeline timeline)
    {
        (this.ns, this.seed, this.drains, this.timeline) = (ns, seed, drains, timeline);
        watch = new ServerWatch(ns, timeline);
        referee = new Referee(ns, timeline, watch);
        healer = new Healer(ns, timeline, referee);
    }

    /// <summary>
    /// Returns the commands of both operators, and the faults. A third of the second operators repeat the command of
    /// the first.
    /// </summary>
    public static (StormCommand Command, StormCommand Rival, StormFault[] Faults) Draw(
        StormCommand[] commands,
        Random random
    )
    {
        StormCommand command = commands[random.Next(commands.Length)];
        StormCommand rival = random.Next(3) == 0 ? command : commands[random.Next(commands.Length)];

        // After a removal, wrong arguments can be right.
        if (
            (command.RecreateScript is not null && rival.MustFail)
            || (rival.RecreateScript is not null && command.MustFail)
        )
        {
            rival = command;
        }
        return (command, rival, [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => StormFault.Draw(random))]);
    }

    public void Run(int rounds)
    {
        Dictionary<string, string> desiredFacts = new()
        {
            [SetFacts.Image] = ns.Cluster.ConsulImage,
            [SetFacts.Size] = "3",
            [SetFacts.Setting] = "10000",
            [SetFacts.GossipKey] = string.Empty,
            [SetFacts.CA] = int.IsOddInteger(seed) ? SetFacts.AnyValue : string.Empty,
        };
        Assert.True(healer.Run(StormCommand.GetCreationScript(desiredFacts, ns.Name)), "Cannot create the set.");
        ns.Api.PutKey("consul-0", "storm");
        var data = new UserData(ns);
        witness = new Witness(ns);
        facts = SetFacts.Read(ns);
        var random = new Random(seed);
        for (int number = 1; number <= rounds; number++)
        {
            if (number == Math.Max(rounds / 2, RoundsWithoutMirror) + 1)
            {
                string image = facts[SetFacts.Image];
                mirror = new RegistryMirror(ns, "pods", image, StormCommand.GetOtherImageName(image));
                timeline.Add($"MIRROR replaces {image} with {mirror.MirroredImage} in Pods");
            }

            StormCommand[] commands = StormCommand.CreateAll(
                facts,
                random,
                ns.Name,
                canThrottle: ns.Cluster.HasConsul(1, 15)
            );
            (StormCommand command, StormCommand rival, StormFault[] faults) = Draw(commands, random);
            Run(number, command, rival, [.. faults.Where(fault => drains || fault.Kind != FaultKind.DrainNode)], data);
        }
    }

    public void Dispose()
    {
        mirror?.Dispose();
        healer.Dispose();
        watch.Dispose();
    }

    private void Run(int number, StormCommand command, StormCommand rival, StormFault[] faults, UserData data)
    {
        // Faster clients would take the processor from the storms that run at the same time.
        using var clients = new Applications(ns, pause: 800);
        if (command.SetupScript is { } setupScript)
        {
            healer.Run(setupScript);
            witness!.AssertWorks(setupScript);
        }

        if ((command.RequiresGossipKey || rival.RequiresGossipKey) && facts[SetFacts.GossipKey].Length == 0)
        {
            witness!.Remove();
            witness = null;
        }

        using var round = new Round(ns, timeline, referee, number, rival);
        (StormCommand Command, bool IsConfirmed)[] results = round.Run(command, faults);

        // A fault of a server can follow the end of a command, and then the set must heal first.
        bool hasServerFault = faults.Any(static fault => fault.Kind >= FaultKind.CrashServer);
        if (!hasServerFault && results.All(static result => result.IsConfirmed && !result.Command.StopsSet))
        {
            witness?.AssertWorks(command.Script);
        }

        if (
            results.Select(static result => result.Command.RecreateScript).OfType<string>().FirstOrDefault() is
            { } recreateScript
        )
        {
            Recreate(recreateScript);

            // The new set can have the values from before the other command.
            results = [.. results.Select(static result => (result.Command, false))];
        }

        // Before any healing, a pass must mean that the clients work.
        if (witness is not null && healer.PassesDeepCheck())
        {
            witness.AssertWorks("a pass of Test-ConsulPetSet -Deep");
        }

        TimeSpan deadline = timeline.Now + Wait.Timeout;

        // Nobody can know yet of a fault that has only just happened.
        do
        {
            healer.Heal();
        } while (!HasAllVoters(watch.TakeSample()) && timeline.Now < deadline);

        witness ??= new Witness(ns);
        witness.AssertWorks($"round {number}");
        data.AssertOnEveryServer();
        Dictionary<string, string> newFacts = SetFacts.Read(ns, mirror?.MirroredImage);
        SetFacts.FindUnexplainedFacts(facts, newFacts, results).ToList().ForEach(timeline.AddViolation);
        AssertNothingIsLeft(round);
        string history = clients.AssertValid();
        Assert.True(timeline.Violations.Count == 0, string.Join('\n', timeline.Violations));
        facts = newFacts;
        timeline.Add($"ROUND {number} passed: {history}");
    }

    private static bool HasAllVoters(ServerSample sample) =>
        sample.Voters.Length >= 3 && sample.Voters.All(sample.Working.Contains);

    private void Recreate(string creation)
    {
        healer.Run("Remove-ConsulPetSet consul -Wait");
        Assert.True(healer.Run(creation), "Cannot create the set again.");
    }

    // A command that was killed leaves its Lease and its helper Pods to the next command.
    private void AssertNothingIsLeft(Round round)
    {
        string holder = string.Concat(
            ns.Api.List("leases")
                .Select(static lease =>
                    lease.At("spec").TryGetProperty("holderIdentity", out JsonElement name) ? $"{name}" : null
                )
        );
        bool mayRemain = round.Operators.Any(commandOperator =>
            commandOperator.CanLeaveLease
            && holder.Contains($"process {commandOperator.ProcessId},", StringComparison.Ordinal)
        );
        if (mayRemain)
        {
            allowedLeaseHolder = holder;
        }
        Assert.True(holder.Length == 0 || holder == allowedLeaseHolder, $"The Lease is left to {holder}.");
        string[] leftovers = [];
        bool isClean = Wait.IsTrueWithin(TimeSpan.FromMinutes(1), () =>
        {
            leftovers = [.. SetFacts.ListLeftoverAnnotations(ns)];
            if (holder.Length == 0)
            {
                leftovers = [.. leftovers, .. SetFacts.HelperPods(ns)];
            }

            return leftovers.Length == 0;
        });
        Assert.True(isClean, $"These are left: {string.Join(", ", leftovers)}");
    }
}
