using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Snapshots;

/// <summary>Restore-ConsulSnapshot -Key with a Consul that rejects a whole transaction because of one name.</summary>
public sealed class RejectedKeyTests : FakeShellTest
{
    private const string Restore =
        "Restore-ConsulSnapshot $file consul -Key * @kube -Force -Confirm:$false -TimeoutSeconds 60";
    private static readonly (string, object?) Snapshot = (
        "file",
        Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "snapshot.snap")
    );

    [Theory]
    [InlineData("get", 400, "Invalid key in transaction: invalid key name")]
    [InlineData("cas", 400, "Invalid key in transaction: invalid key name")]
    [InlineData("cas", 500, "invalid key name, keys should respect the format")]
    public void Other_keys_are_restored_and_the_rejected_one_is_named(string verb, int status, string text)
    {
        string[] names =
        [
            .. Shell.Ok("(Get-ConsulSnapshotKey $file).Key", Snapshot).Output.Select(static name => $"{name}"),
        ];
        var written = new List<string>();
        Server.On("PUT", ".*/v1/txn", call =>
        {
            JsonNode[] operations =
            [
                .. JsonNode.Parse(call.Request.Body)!.AsArray().Select(static operation => operation!["KV"]!),
            ];
            if (operations.Any(operation => ($"{operation["Verb"]}", $"{operation["Key"]}") == (verb, names[2])))
            {
                return call.TextAsync(status, text);
            }

            written.AddRange(
                operations
                    .Where(static operation => $"{operation["Verb"]}" == "cas")
                    .Select(static operation => $"{operation["Key"]}")
            );
            return $"{operations[0]["Verb"]}" == "cas"
                ? call.AnswerAsync(200, "{}")
                : call.AnswerAsync(409, """{"Errors":[{"OpIndex":0,"What":"key doesn't exist"}]}""");
        });
        ShellResult result = Shell.Run(Restore, Snapshot);
        Assert.Equal("SnapshotKeyNotRestored", result.ErrorId);
        Assert.EndsWith($"rejects: '{names[2]}'.", $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);
        Assert.Equal(names.Except([names[2]]), written);
    }

    [Fact]
    public void Request_that_is_invalid_for_another_reason_is_not_repeated()
    {
        Server.On("PUT", ".*/v1/txn", static call => call.TextAsync(400, "Failed to parse body"));
        Assert.Contains(
            "Failed to parse body",
            $"{Assert.Single(Shell.Run(Restore, Snapshot).Errors)}",
            StringComparison.Ordinal
        );
        Assert.Single(Server.Requests, static request => request.Path.EndsWith("/txn", StringComparison.Ordinal));
    }
}
