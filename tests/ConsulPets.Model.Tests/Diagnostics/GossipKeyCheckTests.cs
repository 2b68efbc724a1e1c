using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class GossipKeyCheckTests
{
    [Theory]
    [InlineData("4/5 nodes reported success", false, CheckResult.Skipped)]
    [InlineData("4/5 nodes reported success", true, CheckResult.Warning)]
    [InlineData("1/5 nodes reported failure", false, CheckResult.Warning)]
    public void Silent_member_is_no_warning_while_an_agent_is_down(string error, bool isAgentReady, CheckResult result)
    {
        var pod = new PodState("default", "client-a", "uid", "consul") { IsReady = isAgentReady, Since = Given.Now };
        var agents = new ObservedComponent(
            new WorkloadId("DaemonSet", "default", "client"),
            ObservedComponent.Client,
            [pod]
        );
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(read =>
                read.WithResult(
                        SetEvidence.GossipKeys,
                        new(new ObservedFailure(ErrorId.ConsulRequestFailed, $"dc1 (LAN) error: {error}", "Retry."))
                    )
                    .WithResult(SetEvidence.Components, new(new ObservedComponents([agents])))
            );

        Assert.Equal(result, input["GossipKey"].Result);
    }
}
