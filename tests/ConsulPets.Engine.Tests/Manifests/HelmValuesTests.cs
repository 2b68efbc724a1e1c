using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class HelmValuesTests
{
    [Fact]
    public void New_settings_are_merged_into_the_existing_ones() =>
        Assert.Equal(
            """
            Set this value of the chart, and apply your values with Update-ConsulRelease. With Argo CD or Flux, commit them instead, and run Update-ConsulPetSet after the sync:
            server:
              extraConfig: |
                {
                  "performance": {
                    "raft_multiplier": 1,
                    "leave_drain_time": "1s"
                  },
                  "log_level": "DEBUG"
                }
            """.ReplaceLineEndings("\n"),
            HelmValues.DescribeExtraConfigChange(
                """{ "performance": { "raft_multiplier": 5, "leave_drain_time": "1s" } }""",
                """{ "performance": { "raft_multiplier": 1 }, "log_level": "DEBUG" }"""
            )
        );

    [Fact]
    public void Existing_settings_in_HCL_are_left_to_the_user() =>
        Assert.StartsWith(
            "Add these settings",
            HelmValues.DescribeExtraConfigChange("log_level = \"INFO\"", """{ "log_level": "DEBUG" }"""),
            StringComparison.Ordinal
        );

    [Fact]
    public void Settings_that_the_chart_refuses_get_their_own_values() =>
        Assert.EndsWith(
            """
global:
  metrics:
    enabled: true
    enableAgentMetrics: true
    disableAgentHostName: true
    enableHostMetrics: false
    prefixFilter: {"allowList":["a"],"blockList":["b"]}
server:
  enableAgentDebug: true
  extraConfig: |
    {}
""".ReplaceLineEndings("\n"),
            HelmValues.DescribeExtraConfigChange(
                "{}",
                """{"enable_debug":true,"telemetry":{"disable_hostname":true,"enable_host_metrics":false,"prefix_filter":["+a","-b"]}}"""
            ),
            StringComparison.Ordinal
        );
}
