using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Backups;

public sealed class RunNowTests : Operations.RevisionsTest
{
    [Fact]
    public void Error_of_a_failed_Pod_is_shown_once_while_the_Job_tries_again()
    {
        const string Kinds = """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}""";
        Server.On("GET", "/apis/batch/v1", 200, Kinds);
        Server.On("POST", ".*/jobs", call =>
        {
            JsonObject job = call.Json();
            Set.Cluster.Put("pods", CreateFailedPod($"{job["metadata"]!["name"]}"));
            return call.AnswerAsync(Set.Cluster.Put("jobs", job).DeepClone(), 201);
        });
        Shell.Host.Clock = TestClock.Skipping();

        ShellResult result = Shell.Run("Enable-ConsulBackup consul @kube -RunNow -TimeoutSeconds 30 -Confirm:$false");

        Assert.Equal("WaitTimedOut", result.ErrorId);
        Assert.Single(result.Warnings, static text => text.Contains("read-only file system", StringComparison.Ordinal));
    }

    private static JsonObject CreateFailedPod(string job) =>
        JsonNode
            .Parse(
                $$"""
                { "metadata": { "name": "first", "namespace": "default", "labels": { "job-name": "{{job}}" } },
                  "status": { "phase": "Failed", "containerStatuses": [{ "name": "backup", "state": { "terminated":
                    { "exitCode": 1, "message": "failed: Cannot save a snapshot: read-only file system" } } }] } }
                """
            )!
            .AsObject();
}
