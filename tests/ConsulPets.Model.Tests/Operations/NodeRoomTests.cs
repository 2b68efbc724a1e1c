using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public sealed class NodeRoomTests
{
    private const string Hostname = PlacementRules.HostnameLabel;
    private static readonly ComputeAmount Requests = new(Cpu: 2, Memory: 8);
    private static readonly SizedNode LargeNode = new(
        new ObservedNode("large", new Dictionary<string, string> { [Hostname] = "large" }, true, false, []),
        new ComputeAmount(Cpu: 4, Memory: 12),
        HasProvider: false,
        OtherServers: []
    );

    [Fact]
    public void Node_must_have_the_CPU_and_the_memory()
    {
        Assert.Equal(NodeRoom.OtherNode, FindRoom(LargeNode with { Allocatable = Requests }));
        Assert.Equal(NodeRoom.NoNode, FindRoom(LargeNode with { Allocatable = new(1, 8) }));
        Assert.Equal(NodeRoom.NoNode, FindRoom(LargeNode with { Allocatable = new(2, 7) }));
    }

    [Fact]
    public void Node_must_accept_the_Pod_and_its_volume()
    {
        var otherHost = new LabelSelector(new Dictionary<string, string> { [Hostname] = "small" }, []);

        Assert.Equal(NodeRoom.NoNode, FindRoom(LargeNode with { Node = LargeNode.Node with { Cordoned = true } }));
        Assert.Equal(NodeRoom.NoNode, FindRoom(WithTaint(LargeNode)));
        Assert.Equal(NodeRoom.NoNode, new NodeRoomRules(Requests, new(), [otherHost], [LargeNode]).FindRoom());
    }

    [Fact]
    public void Other_servers_can_occupy_the_node()
    {
        SizedNode sharedNode = LargeNode with { OtherServers = [new(1, 4)] };
        var antiAffinity = new ObservedPlacement { Rules = [new(SpreadingForm.Required, Hostname)] };

        Assert.Equal(NodeRoom.OtherNode, FindRoom(sharedNode));
        Assert.Equal(NodeRoom.NoNode, FindRoom(LargeNode with { OtherServers = [Requests] }));
        Assert.Equal(NodeRoom.NoNode, new NodeRoomRules(Requests, antiAffinity, [], [sharedNode]).FindRoom());
    }

    [Fact]
    public void Autoscaler_can_add_a_node_of_a_provider()
    {
        SizedNode cloudNode = LargeNode with { HasProvider = true };

        Assert.Equal(NodeRoom.OtherNode, FindRoom(cloudNode with { OtherServers = [Requests] }));
        Assert.Equal(NodeRoom.FutureNode, FindRoom(cloudNode with { Allocatable = new(1, 1) }));
        Assert.Equal(NodeRoom.FutureNode, FindRoom(WithTaint(cloudNode)));
    }

    [Fact]
    public void New_node_of_a_provider_cannot_use_the_local_volume_of_another_node()
    {
        SizedNode cloudNode = LargeNode with { HasProvider = true };
        var otherHost = new LabelSelector(new Dictionary<string, string> { [Hostname] = "small" }, []);

        Assert.Equal(NodeRoom.FutureNode, new NodeRoomRules(Requests, new(), [otherHost], [cloudNode]).FindRoom());
    }

    [Fact]
    public void Full_node_counts_only_as_a_kind_of_node_that_an_autoscaler_can_add()
    {
        SizedNode fullNode = LargeNode with { IsFull = true };
        SizedNode cloudNode = fullNode with { HasProvider = true };
        var thisHost = new LabelSelector(new Dictionary<string, string> { [Hostname] = "large" }, []);

        Assert.Equal(NodeRoom.NoNode, FindRoom(fullNode));
        Assert.Equal(NodeRoom.OtherNode, FindRoom(cloudNode));
        Assert.Equal(NodeRoom.FutureNode, new NodeRoomRules(Requests, new(), [thisHost], [cloudNode]).FindRoom());
    }

    [Theory]
    [InlineData("Deferred", "the node is full", "Unknown", ErrorId.PodCommandFailed)]
    [InlineData("Deferred", "the node is full", "OwnNode", ErrorId.PodCommandFailed)]
    [InlineData("Deferred", "the node is full", "FutureNode", ErrorId.ChangeRejected)]
    [InlineData("Infeasible", "Node didn't have enough capacity", "OtherNode", ErrorId.PodCommandFailed)]
    [InlineData("Infeasible", "Node didn't have enough capacity", "FutureNode", ErrorId.ChangeRejected)]
    [InlineData("Infeasible", "other words", "Unknown", ErrorId.ChangeRejected)]
    [InlineData("Infeasible", "other words", "OwnNode", ErrorId.PodCommandFailed)]
    [InlineData("Infeasible", "Resize is infeasible for Guaranteed Pods", "Unknown", ErrorId.PodCommandFailed)]
    [InlineData("Error", "the limit is below current usage", "OwnNode", ErrorId.MemoryLimitTooLow)]
    [InlineData("Error", "missing pod memory usage", "OwnNode", ErrorId.MemoryLimitTooLow)]
    [InlineData("Error", "other words", "OwnNode", ErrorId.ChangeRejected)]
    [InlineData("", "no answer", "OwnNode", ErrorId.ChangeRejected)]
    public void Kubelet_leads_to_a_new_Pod_only_for_a_known_reason(
        string reason,
        string text,
        string room,
        ErrorId id
    ) => Assert.Equal(id, new ResizeProblem(text, reason).Classify(Enum.Parse<NodeRoom>(room)));

    private static NodeRoom FindRoom(SizedNode node) => new NodeRoomRules(Requests, new(), [], [node]).FindRoom();

    private static SizedNode WithTaint(SizedNode node) =>
        node with
        {
            Node = node.Node with { Taints = [new("gpu", "", "NoSchedule")] },
        };
}
