using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Observing;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public sealed class CpuLoanWriterTests
{
    private const string Pod = """
        {
          "metadata": {"name": "consul-0", "annotations": {}},
          "spec": {
            "priority": 0,
            "containers": [{
              "name": "consul",
              "resizePolicy": [{"resourceName": "cpu", "restartPolicy": "NotRequired"}],
              "resources": {"limits": {"cpu": "100m"}, "requests": {"cpu": "100m"}}
            }]
          },
          "status": {"qosClass": "Guaranteed"}
        }
        """;

    [Theory]
    [InlineData("Guaranteed", "500m")]
    [InlineData("Burstable", "100m")]
    public void Loan_keeps_the_QoS_class(string qosClass, string request) =>
        Assert.Equal(new("500m", request), CpuLoanWriter.FindLoan(Changed("Guaranteed", qosClass))?.Lent);

    [Theory]
    [InlineData("100m", "500m")]
    [InlineData("100m", "2")]
    [InlineData("\"limits\"", "\"other\"")]
    [InlineData("NotRequired", "RestartContainer")]
    [InlineData("\"priority\": 0", "\"priority\": 1000")]
    public void Pod_gets_no_loan_that_it_does_not_need_or_that_would_stop_a_container(string text, string other) =>
        Assert.Null(CpuLoanWriter.FindLoan(Changed(text, other)));

    [Theory]
    [InlineData("500m", "100m", true)]
    [InlineData("100m", "100m", false)]
    [InlineData("700m", "700m", false)]
    public void Own_resources_of_a_Pod_leave_out_only_the_lent_amount(string amount, string ownAmount, bool isLent)
    {
        string record = JsonSerializer.Serialize(
            """{"own":{"limit":"100m","request":"100m"},"lent":{"limit":"500m","request":"500m"}}"""
        );
        string json = Pod.Replace("100m", amount, StringComparison.Ordinal)
            .Replace("{}", $$"""{"consulpets.io/cpu-loan": {{record}}}""", StringComparison.Ordinal);

        ObservedPod pod = WorkloadReader.ParsePod(JsonElement.Parse(json));

        Assert.Equal(new(ownAmount, ownAmount), CpuAmounts.From(JsonNode.Parse(pod.Resources)!));
        Assert.Equal(isLent, pod.HasLentCpu);
    }

    private static JsonElement Changed(string text, string other) =>
        JsonElement.Parse(Pod.Replace(text, other, StringComparison.Ordinal));
}
