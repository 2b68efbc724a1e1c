using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Changing;

public sealed class TemporaryPodTests : FakeClusterTest
{
    private const string Unschedulable = """
        { "phase": "Pending", "conditions": [{ "type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes are available" }] }
        """;

    private const string Ended =
        """{ "containerStatuses": [{ "name": "task", "state": { "terminated": { "exitCode": 0, "message": "result" } } }] }""";

    private readonly TestClock clock = TestClock.Skipping();

    [Fact]
    public async Task Pod_waits_for_the_node_of_an_autoscaler()
    {
        TemporaryPodResult result = await RunAsync(waited => waited < TimeSpan.FromSeconds(80) ? Unschedulable : Ended);

        Assert.Equal(new(0, "result"), result);
    }

    [Fact]
    public async Task Pod_that_gets_no_node_says_what_it_has_waited_for()
    {
        TemporaryPodResult result = await RunAsync(static _ => Unschedulable);

        Assert.Equal(new(null, "the Pod helper does not start: waiting for a node: 0/3 nodes are available"), result);
    }

    [Fact]
    public async Task Pod_whose_command_hangs_is_not_reported_as_one_that_does_not_start()
    {
        TemporaryPodResult result = await RunAsync(static _ =>
            """{ "containerStatuses": [{ "name": "task", "state": { "running": {} } }] }"""
        );

        Assert.Equal(new(null, "the Pod helper does not finish", HasStarted: true), result);
    }

    // A webhook has put a sidecar first.
    private Task<TemporaryPodResult> RunAsync(Func<TimeSpan, string> status)
    {
        long started = clock.GetTimestamp();
        Lab.Server.On("GET", "/api/v1/namespaces/default/pods", call =>
            call.Request.IsWatch
                ? Task.Delay(Timeout.Infinite, call.Context.RequestAborted)
                : call.AnswerAsync(
                    200,
                    $$"""{ "metadata": {}, "items": [{{Pod(""" { "name": "proxy" }, """, status(clock.GetElapsedTime(started)))}}] }"""
                )
        );
        return new TemporaryPod(Lab.Cluster with { Clock = clock }).RunAsync(
            JsonNode.Parse(Pod(string.Empty, "{}"))!.AsObject(),
            Token
        );

        static string Pod(string sidecar, string status) =>
            $$"""{ "metadata": { "name": "helper", "namespace": "default" }, "spec": { "containers": [{{sidecar}} { "name": "task" }] }, "status": {{status}} }""";
    }
}
