using System.Text.Json;

namespace ConsulPets.Engine.Tests.Observing;

public class DataWipeDetectorTests
{
    [Theory]
    [InlineData("true", "rm -rf /consul/data/*", "consul")]
    [InlineData("true", "rm -fr /tmp/a /consul/data/raft", "consul")]
    [InlineData("rm -rf /volume/*", "true", "clean")]
    [InlineData("true", "echo ${HOSTNAME}; mkdir -p /a && rm -f -r '/consul/data'/*", "consul")]
    [InlineData("rm -rf /volume/*; cp -a /seed/. /volume", "echo 'run; rm -rf /consul/data'", null)]
    [InlineData("rm -rf /volume/lost+found", "rm -rf /consul/data/serf", null)]
    [InlineData("rm -rf /consul/data/*", "rm -rf /consul/data/raft/peers.json", null)]
    [InlineData("if grep -q x /flag; then rm -rf /volume/*; fi", "grep -q x /flag && rm -rf /consul/data/*", null)]
    [InlineData("# rm -rf /volume/*", "rm -f /consul/data/*", null)]
    public void Only_a_certain_deletion_of_the_Raft_folder_counts(string init, string server, string? expected)
    {
        string spec = $$"""
            { "initContainers": [{ "name": "clean", "command": ["sh", "-c", "{{init}}"], "volumeMounts": [{ "name": "data", "mountPath": "/volume" }] }],
              "containers": [{ "name": "consul", "image": "consul", "command": ["sh", "-c", "{{server}}; exec consul agent -server -data-dir=/consul/data"],
                               "volumeMounts": [{ "name": "data", "mountPath": "/consul/data" }] }] }
            """;

        Assert.Equal(expected, DataWipeDetector.FindWipingContainer(JsonSerializer.Deserialize<JsonElement>(spec)));
    }
}
