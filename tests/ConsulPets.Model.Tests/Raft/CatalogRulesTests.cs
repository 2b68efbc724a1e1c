using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Raft;

public sealed class CatalogRulesTests
{
    [Theory]
    [InlineData("consul-0 id-0, consul-1 id-1", null, null)]
    [InlineData("consul-0 id-0, consul-1 old", "consul-1", null)]
    [InlineData("consul-0 old, consul-1 old, consul-7 gone", "consul-0", null)]
    [InlineData("consul-1 old", "consul-1", "consul-0")]
    public void Entry_of_a_running_server_with_another_ID_is_outdated(string catalog, string? outdated, string? missing)
    {
        ObservedMember[] members =
        [
            Server("consul-0", "id-0"),
            Server("consul-1", "id-1"),
            Server("consul-2", "id-2") with
            {
                Status = ConsulMemberStatus.Failed,
            },
        ];
        CatalogNode[] nodes =
        [
            .. catalog
                .Split(", ")
                .Select(static entry => new CatalogNode(entry.Split(' ')[0], entry.Split(' ')[1], "dc1")),
        ];
        CatalogRules.Decision decision = CatalogRules.Decide(members, nodes);
        Assert.Equal((outdated, missing), (decision.OutdatedNode?.Name, decision.UnregisteredServer));
    }

    private static ObservedMember Server(string name, string id) =>
        new(
            name,
            "10.0.0.1",
            8301,
            ConsulMemberStatus.Alive,
            new Dictionary<string, string> { ["role"] = "consul", ["id"] = id },
            2
        );
}
