namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The other situations that earlier versions stored. Those of older versions run only in the tier "all".
/// </summary>
public sealed class ReleasedOperationScenario
{
    private static readonly string[] Names =
    [
        "update",
        "daemonset",
        "open",
        "suspended",
        "restart-one",
        "grow",
        "reset",
        "certificate",
        "ca",
        "in-place",
        "protect",
        "reload",
        "management-token",
    ];

    // No command was killed in the first two. The rotations store their progress in Secrets.
    private static readonly string[] NamesWithoutOperation =
    [
        "daemonset",
        "open",
        "certificate",
        "ca",
        "management-token",
    ];

    public static IEnumerable<object[]> Situations =>
        from version in (IEnumerable<string>)StoredSituation.Versions
        from name in Names
        where File.Exists(Repository.PathOf("tests", "released", version, $"{name}.json"))
        select new object[] { version, name };

    [SandboxTheory]
    [MemberData(nameof(Situations))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Same_command_leads_to_a_healthy_set(string version, string name)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.OperatorShell();
        SetMode.UseModuleDefault(shell);
        var stored = new StoredSituation(version, name);
        stored.Load(ns);
        if (!NamesWithoutOperation.Contains(name))
        {
            Assert.True(ns.HasOperation(), $"{version}/{name}.json has no unfinished operation");
        }

        // New servers of Consul 1.8 start in a legacy mode without tokens.
        if (name == "management-token")
        {
            Wait.Until(
                () =>
                    ns
                        .Api.GetConsul("consul-0", "agent/members")
                        .EnumerateArray()
                        .All(static member => $"{member.At("Tags.acls")}" == "1"),
                "the servers stay in the legacy mode"
            );
        }

        shell.Ok($"{(stored.Command is { Length: > 0 } command ? command : "New-ConsulPetSet consul")} @kube");
        if (name == "suspended")
        {
            shell.Ok("Resume-ConsulPetSet consul @kube");
        }

        var set = shell.WaitUntilStable();
        Assert.Equal(
            ("Healthy", string.Empty, name == "grow" ? "5" : "3"),
            (set.Text("Status"), set.Text("Operation"), set.Text("Voters"))
        );
    }
}
