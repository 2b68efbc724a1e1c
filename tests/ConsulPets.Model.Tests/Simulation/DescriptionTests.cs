using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// Interrupts commands, runs different ones, and compares what happens to each server with what the user confirmed.
/// </summary>
public sealed class DescriptionTests
{
    private static readonly int Histories = Tier.Cases(1000);
    private static readonly SetupKey[] Keys = [SetupKey.Image, new("label", "team")];

    [Fact]
    public void Servers_end_with_what_the_confirmed_descriptions_said()
    {
        History[] histories =
        [
            .. Enumerable
                .Range(1, Histories)
                .AsParallel()
                .Select(static seed => new History(seed, readsServers: true).Run()),
        ];
        Assert.Null(histories.FirstOrDefault(static history => history.Breach is not null)?.Breach);
        Assert.Superset(
            new HashSet<string>
            {
                "Update refused",
                "Restart refused",
                "Resize refused",
                "Update completed",
                "Undo completed",
                "Restart completed",
            },
            histories.SelectMany(static history => history.Ends).ToHashSet()
        );
    }

    // Version 0.3 compared only the two templates.
    [Fact]
    public void Some_history_carries_a_paused_upgrade_along_if_the_description_ignores_the_servers() =>
        Assert.Contains(Enumerable.Range(1, Histories), static seed =>
        {
            string breach = new History(seed, readsServers: false).Run().Breach ?? string.Empty;
            return breach.EndsWith("Update label team: image changes unannounced", StringComparison.Ordinal);
        });

    // The name of a template consists of its values.
    private static ServerSetup ParseSetup(string template) => new(Keys.Zip(template.Split('-')).ToDictionary());

    private sealed class History(int seed, bool readsServers)
    {
        private readonly Random random = new(seed);
        private readonly SimCluster cluster = new(
            new SimScenario
            {
                Seed = (ulong)seed,
                Size = 3,
                MinQuorum = 2,
                CanTransfer = seed % 2 == 0,
                LeavesOnTerminate = true,
                InPlace = seed % 3 == 0,
                StartsOnDelete = seed % 5 == 0,
                Operations = [],
                Failures = [],
            },
            null
        );

        public string? Breach { get; private set; }

        public List<string> Ends { get; } = [];

        public History Run()
        {
            for (int count = 0; count < 5 && Breach is null; count++)
            {
                string[] values = cluster.Template.Split('-');
                int[] requestedKeys = [.. Enumerable.Range(0, Keys.Length).Where(_ => random.Next(2) == 0)];
                Array.ForEach(requestedKeys, index => values[index] = $"{random.Next(3)}");
                OperationRequest update = CreateRequest(OperationKind.Update) with
                {
                    TemplateHash = string.Join('-', values),
                    InPlace = cluster.Scenario.InPlace,
                };
                switch (random.Next(8))
                {
                    case 0 when cluster.State is null:
                        // Another tool applies a template, and keeps Kubernetes from rolling it out.
                        (cluster.Template, cluster.Partition) = (
                            update.TemplateHash,
                            cluster.OnDelete ? 0 : cluster.Replicas
                        );
                        cluster.Generation++;
                        Settle();
                        break;
                    case 1:
                        Run(update with { Kind = OperationKind.Undo }, []);
                        break;
                    case 2:
                        Run(
                            CreateRequest(OperationKind.Restart) with
                            {
                                NamedServers = [$"consul-{random.Next(3)}"],
                            },
                            []
                        );
                        break;
                    case 3:
                        Run(CreateRequest(OperationKind.Resize) with { Replicas = 5 }, []);
                        break;
                    default:
                        Run(
                            update with
                            {
                                StopAfter = random.Next(3) == 0 ? "consul-2" : null,
                            },
                            [.. requestedKeys.Select(static index => Keys[index])]
                        );
                        break;
                }
            }

            return this;
        }

        private static OperationRequest CreateRequest(OperationKind kind) => new() { Kind = kind };

        private Dictionary<string, ServerSetup> ReadServerSetups() =>
            cluster.Pods.ToDictionary(static pod => pod.Name, static pod => ParseSetup(pod.Revision));

        private void Run(OperationRequest operation, SetupKey[] requestedKeys)
        {
            var view = new OperationView(operation, cluster.Observe(null, null));
            Dictionary<string, ServerSetup> previousSetups = ReadServerSetups();
            ServerSetup template = ParseSetup(cluster.Template);
            RolloutChange change = new RolloutChange(
                previousSetups.ToDictionary(
                    static server => server.Key,
                    server => readsServers ? server.Value : template
                ),
                template,
                ParseSetup(operation.TemplateHash ?? cluster.Template)
            )
            {
                SpecifiedKeys = requestedKeys,
            }.LimitToOperation(view);
            if (change.CheckIncompleteUpdate(view) is not null)
            {
                Ends.Add($"{operation.Kind} refused");
                return;
            }

            bool isComplete = Execute(operation, maxSteps: random.Next(2) == 0 ? random.Next(10) : int.MaxValue);
            Settle();
            Ends.Add($"{operation.Kind} {(isComplete ? "completed" : "interrupted")}");
            foreach ((string server, ServerSetup currentSetup) in ReadServerSetups())
            {
                foreach (SetupKey key in Keys)
                {
                    SetupDifference? describedChange = change.Differences.FirstOrDefault(difference =>
                        difference.Key == key && difference.Servers.Contains(server)
                    );
                    bool isSame = previousSetups.TryGetValue(server, out ServerSetup? previousSetup)
                        ? previousSetup[key] == currentSetup[key]
                        : previousSetups.Values.Any(other => other[key] == currentSetup[key]);
                    bool isAsDescribed = describedChange?.After == currentSetup[key];
                    bool mustChange = isComplete && previousSetup is not null && describedChange is not null;
                    if (!isAsDescribed && (!isSame || mustChange))
                    {
                        string problem = isSame ? "does not change" : "changes unannounced";
                        string keyNames = string.Join(", ", requestedKeys.AsEnumerable());
                        Breach ??= $"seed {seed}, {server}, {operation.Kind} {keyNames}: {key} {problem}";
                    }
                }
            }
        }

        private bool Execute(OperationRequest operation, int maxSteps)
        {
            for (int second = 0, steps = 0; second < 600 && steps < maxSteps; second++)
            {
                OperationDecision decision = OperationPlanner.Decide(operation, cluster.Observe(null, null));
                if (decision.Step is { } step)
                {
                    cluster.Write(step);
                    steps++;
                }

                if (
                    decision.Kind is OperationDecisionKind.Done or OperationDecisionKind.Refused
                    || decision.Step?.Kind == OperationStepKind.ReleaseOperation
                )
                {
                    return decision is { Refusal: null, PausedAfter: null };
                }

                cluster.Tick();
            }

            return false;
        }

        private void Settle()
        {
            for (int second = 0; second < 60; second++)
            {
                cluster.Tick();
            }
        }
    }
}
