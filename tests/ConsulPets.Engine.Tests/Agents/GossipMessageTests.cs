using ConsulPets.Agents;
using ConsulPets.Engine.Agents;

namespace ConsulPets.Engine.Tests.Agents;

public sealed class GossipMessageTests
{
    // The response of a Consul 1.8.7 agent that was told about 120 members. It fills the table of the compression.
    private static readonly byte[] Recorded = File.ReadAllBytes($"{AppContext.BaseDirectory}/Agents/members.bin");
    private static readonly byte[] Key = new byte[16];
    private static readonly byte[] OtherKey = new byte[32];

    [Fact]
    public void Members_are_read_with_any_key_of_the_keyring()
    {
        IReadOnlyList<ObservedMember> members = GossipMessage.Read(Recorded, [OtherKey, Key]).Members;

        IEnumerable<string> names = Enumerable.Range(0, 120).Select(index => $"agent-{index}").Append("recorded");
        Assert.Equal(names.Order(), members.Select(member => member.Name).Order());
        Assert.All(members, member => Assert.Equal("127.0.0.1:28711", member.GossipAddress));
        Assert.All(members, member => Assert.True(Guid.TryParse(member.NodeId, out _)));
    }

    [Fact]
    public void Incomplete_response_is_not_taken_for_another_key()
    {
        Assert.Equal(GossipAnswerKind.OtherKey, GossipMessage.Read(Recorded, [OtherKey]).Kind);
        Assert.Equal(GossipAnswerKind.Unreadable, GossipMessage.Read(Recorded[..^1], [Key]).Kind);
    }

    [Theory]
    [InlineData("")]
    [InlineData("485454502F312E31")] // HTTP/1.1
    [InlineData("0A00")] // An incomplete header.
    [InlineData("0981A3427566A2FFFF")] // An unknown code of the compression.
    [InlineData("0681A54E6F64657301")] // A missing member.
    [InlineData("0681A54E6F6465730180")] // A member without an address.
    public void Response_of_another_program_is_unreadable(string hex) =>
        Assert.Equal(GossipAnswerKind.Unreadable, GossipMessage.Read(Convert.FromHexString(hex), [Key]).Kind);
}
