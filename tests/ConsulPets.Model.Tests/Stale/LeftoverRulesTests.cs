using System.Net;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Stale;

namespace ConsulPets.Model.Tests.Stale;

public class LeftoverRulesTests
{
    private static readonly Inventory Cluster = new(
        new Dictionary<string, string> { ["shop/web-0"] = "now" },
        new HashSet<string> { "node-1" }
    )
    {
        PodNetworks = [IPNetwork.Parse("10.244.1.0/24")],
        NodeAddresses = ["192.168.0.1"],
    };

    [Theory]
    [InlineData("shop/web-0", "now", null)]
    [InlineData("shop/web-0", null, null)]
    [InlineData("shop/web-0", "", null)]
    [InlineData("shop/web-0", "old", "the Pod shop/web-0 was replaced")]
    [InlineData("shop/web-1", "now", "the Pod shop/web-1 does not exist")]
    [InlineData("bank/web-0", null, "the Pod bank/web-0 does not exist")]
    public void Instances_and_tokens_are_stale_if_their_Pod_is_missing_or_has_another_UID(
        string pod,
        string? uid,
        string? reason
    )
    {
        NamedPod named = NamedPod.Parse(pod, uid)!;
        Leftover[] found = Find(
            new ConsulEntries([Node("node-1", Instance("web", named))], [new("accessor", TimeSpan.FromHours(1), named)])
        );
        Assert.Equal(reason is null ? [] : [reason, reason], found.Select(static leftover => leftover.Item.Reason));
        Assert.All(found, leftover => Assert.Equal((true, pod), (leftover.IsFromThisCluster, leftover.Item.Pod)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("shop/")]
    [InlineData("/web-0")]
    [InlineData("web-0")]
    [InlineData("shop/web/0")]
    [InlineData("shop/$(POD_NAME)")]
    public void Incomplete_names_name_no_Pod(string? name) => Assert.Null(NamedPod.Parse(name, "uid"));

    [Theory]
    [InlineData(-600, false)]
    [InlineData(179, false)]
    [InlineData(180, true)]
    public void Young_tokens_stay(int seconds, bool isStale) =>
        Assert.Equal(
            isStale,
            Find(new ConsulEntries([], [new("accessor", TimeSpan.FromSeconds(seconds), Dead())])).Length == 1
        );

    [Fact]
    public void Instances_on_an_unknown_node_and_the_node_are_not_known_to_be_ours() =>
        Assert.Equal(
            [("Service", "web", false), ("Node", "east-1-virtual", false)],
            Find(Node("east-1", Instance("web", Dead())))
                .Select(static leftover => (leftover.Item.Kind, leftover.Item.Name, leftover.IsFromThisCluster))
        );

    [Fact]
    public void An_instance_and_its_sidecar_are_one_item()
    {
        StalePet item = Assert.Single(Find(Node("node-1", Sidecar("web", Dead()), Instance("web", Dead())))).Item;
        Assert.Equal(("web", "node-1-virtual"), (item.Name, item.Node));
        Assert.EndsWith("sidecar included", item.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_sidecar_without_its_instance_is_an_item() =>
        Assert.Equal(["web-proxy"], Names(Node("node-1", Sidecar("web", Dead()))));

    [Fact]
    public void A_sidecar_of_another_Pod_or_namespace_does_not_go_with_an_instance()
    {
        ServiceInstance old = Instance("web", new("shop", "web-0", "old"));
        ServiceInstance[] others =
        [
            Sidecar("web", new("shop", "web-0", "now")),
            Sidecar("web", old.Pod!) with
            {
                Namespace = "team",
            },
            Sidecar("api", old.Pod!),
        ];
        Assert.Equal([old], LeftoverRules.WithSidecars(old, others));
    }

    [Fact]
    public void An_empty_node_is_stale_only_without_its_Kubernetes_node() =>
        Assert.Equal(["lost-virtual"], Names(Node("lost"), Node("node-1")));

    [Fact]
    public void A_node_stays_if_ACLs_can_hide_instances() =>
        Assert.Equal(["web"], Names(Node("lost", Instance("web", Dead())) with { IsComplete = false }));

    [Fact]
    public void A_node_stays_with_a_live_instance_or_one_of_no_Pod() =>
        Assert.Empty(
            Names(Node("a", Instance("web", new("shop", "web-0", "now"))), Node("b", Instance("database", null)))
        );

    [Fact]
    public void A_node_stays_if_its_dead_instances_were_not_asked_for() =>
        Assert.Empty(
            LeftoverRules.Find(
                Given.Healthy(),
                new([Node("lost", Instance("web", Dead()))], []),
                Cluster,
                [StalePetKind.Node]
            )
        );

    [Fact]
    public void The_node_of_a_live_agent_stays_with_its_instances() =>
        Assert.Empty(
            Find(
                new ConsulEntries([Node("lost", Instance("web", Dead()))], []),
                Given.Healthy().Plus(Given.Member("lost-virtual"))
            )
        );

    [Theory]
    [InlineData("client-a", "10.244.1.7", true)]
    [InlineData("node-1", "172.16.0.1", true)]
    [InlineData("client-a", "10.244.9.7", false)]
    [InlineData("client-a", "192.168.7.7", false)]
    [InlineData("machine", "172.16.0.1", null)]
    [InlineData("web-0", "10.244.1.7", null)]
    public void A_failed_client_is_ours_by_its_node_or_its_address(string name, string address, bool? isOurs)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-0", static pod => pod with { PodIP = "10.244.0.5" })
            .Plus(Client(name, address));
        Assert.Equal(isOurs, Find(new ConsulEntries([], []), set).SingleOrDefault()?.IsFromThisCluster);
    }

    [Theory]
    [InlineData(ConsulMemberStatus.Alive)]
    [InlineData(ConsulMemberStatus.Leaving)]
    [InlineData(ConsulMemberStatus.Left)]
    public void Only_failed_clients_are_stale(ConsulMemberStatus status) =>
        Assert.Empty(
            LeftoverRules.FindStaleClients(
                Given.Healthy().Is("consul-1", ConsulMemberStatus.Failed).Plus(Client("node-1", "10.244.1.7", status)),
                Cluster
            )
        );

    [Theory]
    [InlineData("client-x7k2p", "node-1", null, false)]
    [InlineData("client-x7k2p", "node-2", "10.244.1.7", false)]
    [InlineData("client-x7k2p", "node-2", "10.244.2.7", true)]
    [InlineData("consul-0", "node-1", "10.244.1.8", true)]
    public void A_failed_client_stays_if_a_Pod_can_run_it_again(
        string pod,
        string node,
        string? address,
        bool isStale
    ) =>
        Assert.Equal(
            isStale,
            LeftoverRules
                .FindStaleClients(
                    Given.Healthy().Plus(Client("node-1", "10.244.1.7")),
                    Cluster with
                    {
                        Agents = [new(pod, node, address)],
                    }
                )
                .Any()
        );

    [Fact]
    public void Only_items_that_are_equal_in_both_observations_are_confirmed()
    {
        ServiceInstance[] both = [Instance("same", Dead()), Instance("changed", Dead())];
        Leftover[] first = Find(Node("node-1", [.. both, Instance("first", Dead())]));
        Leftover[] second = Find(Node("node-1", both[0], both[1] with { Index = 8 }, Instance("second", Dead())));
        StalePet item = Assert.Single(LeftoverRules.Confirm(first, second, TimeSpan.FromSeconds(5))).Item;
        Assert.Equal(("same", "2 observations, 5 s apart"), (item.Name, item.Evidence));
    }

    [Fact]
    public void Confirmed_items_are_sorted_by_name()
    {
        Leftover[] found = Find(Node("node-1", Instance("web", Dead()), Instance("api", Dead())));
        Assert.Equal(
            ["api", "web"],
            LeftoverRules.Confirm(found, found, TimeSpan.FromSeconds(5)).Select(static leftover => leftover.Item.Name)
        );
    }

    [Fact]
    public void Instances_are_confirmed_before_their_node_and_the_node_before_a_token()
    {
        Leftover[] found = Find(
            new ConsulEntries([Node("gone", Instance("web", Dead()))], [new("accessor", TimeSpan.FromHours(1), Dead())])
        );

        IReadOnlyList<Leftover> confirmed = LeftoverRules.Confirm(found, found, TimeSpan.FromSeconds(5));

        Assert.Equal(
            [StalePetKind.Service, StalePetKind.Node, StalePetKind.Token],
            confirmed.Select(static leftover => leftover.Item.Kind)
        );
    }

    [Fact]
    public void Pod_that_has_ended_is_dead()
    {
        Inventory cluster = Cluster with { EndedPodUids = new HashSet<string> { "now" } };

        Assert.Equal(
            "the Pod shop/web-0 has ended",
            LeftoverRules.FindStaleReason(new("shop", "web-0", "now"), cluster)
        );
    }

    [Fact]
    public void Client_is_listed_only_on_request_and_is_from_this_cluster_only_in_a_known_Pod_network()
    {
        PetSetObservation set = Given.Healthy().Plus(Client("gone", "10.244.1.9"));

        Assert.Empty(LeftoverRules.Find(set, new([], []), Cluster, [StalePetKind.Service]));
        Assert.False(
            Assert.Single(LeftoverRules.FindStaleClients(set, Cluster with { PodNetworks = [] })).IsFromThisCluster
        );
    }

    private static NamedPod Dead() => new("shop", "gone", "old");

    private static ServiceInstance Instance(string id, NamedPod? pod) => new(id, id, "10.244.1.9", 7, pod);

    private static ServiceInstance Sidecar(string of, NamedPod pod) =>
        Instance($"{of}-proxy", pod) with
        {
            SidecarOf = of,
        };

    private static VirtualNode Node(string name, params ServiceInstance[] instances) =>
        new($"{name}-virtual", "192.168.0.1", 3, instances, IsComplete: true);

    private static ObservedMember Client(
        string name,
        string address,
        ConsulMemberStatus status = ConsulMemberStatus.Failed
    ) => Given.Member(name, status, address: address).Tagged("role", "node");

    private static IEnumerable<string> Names(params VirtualNode[] nodes) =>
        Find(nodes).Select(static leftover => leftover.Item.Name);

    private static Leftover[] Find(params VirtualNode[] nodes) => Find(new ConsulEntries(nodes, []));

    private static Leftover[] Find(ConsulEntries entries, PetSetObservation? set = null) =>
        [.. LeftoverRules.Find(set ?? Given.Healthy(), entries, Cluster, LeftoverRules.Kinds)];
}
