using System.Globalization;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>A pet set with its evidence, and methods that return a copy with a problem.</summary>
internal sealed record CheckInput(PetSetObservation Observation, CollectedEvidence Evidence)
{
    public static readonly ObservedFailure Forbidden = new(
        ErrorId.KubernetesForbidden,
        "This account may not list nodes in the cluster: nodes is forbidden.",
        "Ask for the right: verb 'list' on 'nodes' in the cluster"
    );

    public static CheckInput Healthy(int replicas = 3) => Of(PlaceOnSeparateNodes(Given.Healthy(replicas)));

    public static CheckInput HealthyDaemonSet() =>
        Of(PlaceOnSeparateNodes(Given.HealthyDaemonSet("cattle-bcdfg", "cattle-hjklm", "cattle-npqrs")));

    public static CheckInput Of(PetSetObservation observation) =>
        new(
            observation,
            CollectedEvidence
                .Empty.With(SetEvidence.Update, new("RollingUpdate", observation.Workload.UpdateRevision))
                .With(SetEvidence.Placement, new() { Rules = [new(SpreadingForm.Preferred, "kubernetes.io/hostname")] })
                .With(SetEvidence.Nodes, CreateNodes(Math.Max(3, observation.Workload.Replicas)))
                .With(SetEvidence.Budgets, new([Budget("consul", maxUnavailable: "1")]))
                .With(
                    SetEvidence.Autopilot,
                    CreateAutopilotConfiguration((observation.Workload.Replicas / 2) + 1, cleansUp: true)
                )
                .With(SetEvidence.Bootstrap, new([observation.Workload.Replicas], null))
                .With(SetEvidence.Backups, [])
                .With(SetEvidence.Certificates, [])
                .With(SetEvidence.CACertificates, [])
                .With(SetEvidence.Rotations, new())
                .With(SetEvidence.Serving, new())
                .With(SetEvidence.Limits, new())
                .With(SetEvidence.Disks, new([]))
                .With(SetEvidence.Loads, new([]))
                .With(SetEvidence.ElectionLogs, new([]))
        );

    public static ObservedNode Node(string name) =>
        new(
            name,
            new Dictionary<string, string> { ["kubernetes.io/hostname"] = name, ["zone"] = "a" },
            Ready: true,
            Cordoned: false,
            []
        );

    public static ObservedBudget Budget(
        string name,
        string? maxUnavailable = null,
        string? minAvailable = null,
        string app = "consul"
    ) =>
        new(
            name,
            new LabelSelector(new Dictionary<string, string> { ["app"] = app }, []),
            minAvailable,
            maxUnavailable
        );

    public CheckInput WithObservation(Func<PetSetObservation, PetSetObservation> change) =>
        this with
        {
            Observation = change(Observation),
        };

    public CheckInput WithEvidence(Func<CollectedEvidence, CollectedEvidence> change) =>
        this with
        {
            Evidence = change(Evidence),
        };

    public CheckInput Nodes(Func<ObservedNode, ObservedNode?> change) =>
        WithEvidence(read =>
            read.WithResult(
                SetEvidence.Nodes,
                new Result<IReadOnlyList<ObservedNode>>([
                    .. read.GetResult(SetEvidence.Nodes).Require().Select(change).OfType<ObservedNode>(),
                ])
            )
        );

    public CheckInput NoNodes() =>
        WithEvidence(static read =>
            read.WithResult(SetEvidence.Nodes, new Result<IReadOnlyList<ObservedNode>>(Forbidden))
        );

    public CheckInput WithSpreading(params SpreadingRule[] rules) =>
        WithEvidence(read =>
            read.With(SetEvidence.Placement, read.Find(SetEvidence.Placement)! with { Rules = rules })
        );

    public CheckInput Budgets(params ObservedBudget[] budgets) =>
        WithEvidence(read => read.WithResult(SetEvidence.Budgets, new(new ObservedBudgets(budgets))));

    public CheckInput MinQuorum(int number, bool cleansUp = true) =>
        WithEvidence(read =>
            read.WithResult(
                SetEvidence.Autopilot,
                new Result<AutopilotConfiguration>(CreateAutopilotConfiguration(number, cleansUp))
            )
        );

    public CheckInput Bootstrap(int[] configured, int? argument) =>
        WithEvidence(read =>
            read.WithResult(
                SetEvidence.Bootstrap,
                new Result<ObservedBootstrap>(new ObservedBootstrap(configured, argument))
            )
        );

    public CheckInput Strategy(string strategy, string? current = "new") =>
        WithEvidence(read => read.With(SetEvidence.Update, new ObservedUpdate(strategy, current)));

    public CheckInput Unfinished(OperationKind kind, int from, int to)
    {
        OperationState state = Given.State(kind, new WorkloadShape(from, 0, false, "template"), from, to) with
        {
            NamedServers = kind == OperationKind.Reset ? ["consul-1"] : null,
        };
        return WithObservation(observation =>
            observation.Workload(workload => workload with { HasOperation = true, Operation = state })
        );
    }

    /// <summary>Uses TLS, with certificates that expire in some days.</summary>
    public CheckInput Tls(int days, int daysOfCA) =>
        WithObservation(static observation =>
                observation with
                {
                    Pods = [.. observation.Pods.Select(static pod => pod with { TlsPort = 8501 })],
                }
            )
            .WithObservation(static observation =>
                observation.Workload(static workload =>
                    workload with
                    {
                        Credentials = workload.Credentials with
                        {
                            ServerCertificate = new("Secret", "consul-server-secrets", "tls.crt"),
                        },
                    }
                )
            )
            .WithEvidence(read =>
                read.WithResult(
                        SetEvidence.Certificates,
                        new([
                            .. Observation.Pods.Select(pod => new ObservedCertificate(
                                pod.Name,
                                Observation.ObservedAt.AddDays(days)
                            )),
                        ])
                    )
                    .WithResult(
                        SetEvidence.CACertificates,
                        new([new ObservedCertificate("CN=Consul CA", Observation.ObservedAt.AddDays(daysOfCA))])
                    )
            );

    /// <summary>Adds the cause, as the commands do.</summary>
    public CheckInput Diagnosed(Evidence? evidence = null) =>
        WithObservation(set => set with { Cause = Causes.Find(set, evidence ?? new()) })
            .WithEvidence(read => read.With(SetEvidence.CauseFacts, evidence ?? new()));

    /// <summary>Returns the verdicts, and fails the test if a check throws.</summary>
    public IReadOnlyList<(string Name, CheckVerdict Verdict)> Evaluate()
    {
        IReadOnlyList<(string Name, CheckVerdict Verdict)> checks = PetSetChecks.Evaluate(Observation, Evidence);
        Assert.All(checks, static check => Assert.Null(check.Verdict.Defect));
        return checks;
    }

    public IReadOnlyList<ConsulPetSetCheck> Run() =>
        [.. Evaluate().Select(check => PetSetChecks.CreateResult(check.Name, check.Verdict, Observation))];

    public ConsulPetSetCheck this[string check] => Run().Single(candidate => candidate.Name == check);

    private static ObservedNode[] CreateNodes(int count) =>
        [
            .. Enumerable
                .Range(1, count)
                .Select(static number => Node(string.Create(CultureInfo.InvariantCulture, $"worker-{number}"))),
        ];

    private static PetSetObservation PlaceOnSeparateNodes(PetSetObservation observation)
    {
        PetSetObservation labeledSet = observation.Workload(static workload =>
            workload with
            {
                TemplateLabels = new Dictionary<string, string> { ["app"] = "consul" },
            }
        );
        return labeledSet with
        {
            Pods =
            [
                .. labeledSet.Pods.Select(
                    static (pod, index) =>
                        pod with
                        {
                            Node = string.Create(CultureInfo.InvariantCulture, $"worker-{index + 1}"),
                        }
                ),
            ],
        };
    }

    private static AutopilotConfiguration CreateAutopilotConfiguration(int minQuorum, bool cleansUp) =>
        Given.Autopilot with
        {
            CleanupDeadServers = cleansUp,
            MinQuorum = minQuorum,
        };
}

internal static class GivenEvidence
{
    /// <summary>Adds what -Deep reads, with nothing in it.</summary>
    public static CollectedEvidence WithDeep(this CollectedEvidence evidence) =>
        evidence.With(SetEvidence.Data, new()).With(SetEvidence.Discovery, new());
}
