using System.Management.Automation;
using System.Net;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Operations;

/// <summary>Only a refusal that is known to concern the update method leads to a new Pod.</summary>
public sealed class RefusedMethodTests : RevisionsTest
{
    private const string Update =
        "Update-ConsulPetSet consul -StartGuard:$false -Resources @{ requests = @{ memory = '8Gi' } }";
    private const string Resize = ".*/pods/[^/]+/resize";
    private const string Patch = ".*/pods/[^/]+";
    private const string Self = ".*consul-2:.*/v1/agent/self";
    private const string Denied = "User \"alice\" cannot patch resource \"pods/resize\"";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        JsonNode containers = Set.Workload["spec"]!["template"]!["spec"]!["containers"]!;
        foreach (string server in AllServers)
        {
            Set.Cluster.Change("default", "pods", server, pod => pod["spec"]!["containers"] = containers.DeepClone());
        }

        Server.On("PATCH", Resize, 200, "{}");
    }

    [Fact]
    public void Accepted_resize_keeps_the_Pods()
    {
        string question = Question(Update);
        Assert.True(question.Contains("without a restart", StringComparison.Ordinal), question);
    }

    [Theory]
    [InlineData(Resize, 403, Denied, null, null)]
    [InlineData(Resize, 404, "the server could not find the requested resource", null, null)]
    [InlineData(Resize, 405, "the server does not allow this method", null, null)]
    [InlineData(Resize, 403, "only on Linux", "UnsupportedPlatform", null)]
    [InlineData(Resize, 403, "pod update requires features X which are not available", null, null)]
    [InlineData(Resize, 422, "the QoS class may not change", "FieldValueInvalid", "spec")]
    [InlineData(Resize, 422, "the node cannot resize", "FieldValueForbidden", "spec")]
    [InlineData(Resize, 400, "admission webhook \"a\" denied the request: no", "ItsOwnCause", null)]
    [InlineData(Patch, 400, "admission webhook \"a\" does not support dry run", null, null)]
    [InlineData(Patch, 500, "failed calling webhook \"a\": connection refused", null, null)]
    [InlineData(Patch, 422, "ValidatingAdmissionPolicy 'a' with binding 'a' denied request: no", "", null)]
    [InlineData(Patch, 403, "unable to validate against any security context constraint", null, null)]
    public void Unavailable_method_leads_to_new_Pods(string path, int code, string text, string? cause, string? field)
    {
        Refuse(path, code, text, cause, field);
        Assert.Contains("with a new Pod", Question(Update), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Resize, 403, "too much", "NodeCapacity", null)]
    [InlineData(Resize, 403, "user \"alice\" asks for too much", "FutureCause", null)]
    [InlineData(Resize, 403, "not yet ready to handle request", null, null)]
    [InlineData(Resize, 403, "exceeded quota: compute", null, null)]
    [InlineData(Resize, 422, "a future rule", "FieldValueInvalid", "spec.containers[0].resources")]
    [InlineData(Resize, 413, "a future limit", null, null)]
    [InlineData(Patch, 400, "a future rule", null, null)]
    public void Other_refusal_stops_the_command(string path, int code, string text, string? cause, string? field)
    {
        Refuse(path, code, text, cause, field);

        ErrorRecord error = Refused(Update, "ChangeRejected");

        Assert.Contains(text, error.Exception.Message, StringComparison.Ordinal);
        Assert.Contains("-ReplacePods", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.Contains(
            "replace consul-2",
            Shell.Show($"{Update} @kube -ReplacePods -WhatIf"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(Resize, 500, "KubernetesRequestFailed")]
    [InlineData(Resize, 409, "KubernetesConflict")]
    [InlineData(Patch, 429, "KubernetesBusy")]
    [InlineData(Patch, 503, "KubernetesRequestFailed")]
    public void Failure_of_the_API_server_is_no_reason_for_a_new_Pod(string path, int code, string errorId)
    {
        Refuse(path, code, "try later");
        Refused(Update, errorId);
    }

    [Fact]
    public void Throttled_command_is_no_reason_for_a_new_Pod()
    {
        Server.On("GET", ".*/exec", static call => call.StatusAsync(429, "TooManyRequests", "try later"));
        Refused("Restart-ConsulPetSet consul -InPlace", "KubernetesBusy");
    }

    [Theory]
    [InlineData(403, "ACL not found", 0, false)]
    [InlineData(403, "ACL not found", 2, false)]
    [InlineData(403, "ACL not found", int.MaxValue, true)]
    [InlineData(429, "Too many connections", 2, false)]
    public void Failed_request_to_a_server_leads_to_a_new_Pod_only_if_it_keeps_failing(
        int code,
        string text,
        int failures,
        bool needsNewPod
    )
    {
        AnswerCommands(lostCommands: 0);
        Server.FailNext(failures, "GET", Self, code, text);
        AssertMethodOfRestart(needsNewPod);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(int.MaxValue, true)]
    public void Lost_command_leads_to_a_new_Pod_only_if_it_keeps_failing(int lostCommands, bool needsNewPod)
    {
        AnswerCommands(lostCommands);
        AssertMethodOfRestart(needsNewPod);
    }

    [Fact]
    public void Denied_patch_does_not_hide_that_the_node_is_too_small()
    {
        Refuse(Patch, 403, Denied);
        Refuse(Resize, 403, "too much", "NodeCapacity");
        Refused(Update, "ChangeRejected");
    }

    [Fact]
    public void Resize_that_fits_another_node_leads_to_new_Pods()
    {
        SetNodes(otherMemory: "8Gi");
        Refuse(Resize, 403, "too much", "NodeCapacity");
        Assert.Contains("with a new Pod", Question(Update), StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_permission_leads_to_no_Pod_that_would_stay_Pending()
    {
        SetNodes(otherMemory: "7Gi");
        Refuse(Resize, 403, Denied);
        Refused(Update, "ChangeRejected");
    }

    [Fact]
    public void Missing_permission_leads_to_new_Pods_if_an_autoscaler_can_add_a_node()
    {
        SetNodes(otherMemory: "7Gi", providerId: "aws:///eu-west-1a/i-1");
        Refuse(Resize, 403, Denied);

        string question = Question(Update);

        Assert.Contains("with a new Pod", question, StringComparison.Ordinal);
        Assert.Contains("unless an autoscaler adds", question, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Resize)]
    [InlineData(Patch)]
    public void Missing_permission_that_leads_to_new_Pods_is_in_the_prompt_and_is_a_warning(string path)
    {
        const string Risk = "(?s)permission is missing.*alice.*locks";
        Refuse(path, 403, Denied);

        Assert.Matches(Risk, Question(Update));
        ShellResult result = Shell.Run($"try {{ {Update} @kube -Confirm:$false -WarningAction Stop }} catch {{}}");

        Assert.Matches(Risk, Assert.Single(result.Warnings));
        Assert.Empty(Server.Changes);
    }

    [Fact]
    public void Missing_permission_for_commands_in_a_Pod_is_in_the_prompt()
    {
        Server.On("GET", ".*/exec", static call =>
            call.StatusAsync(403, "Forbidden", "User \"alice\" cannot get resource \"pods/exec\"")
        );
        Assert.Matches("(?s)permission is missing.*locks", Question("Restart-ConsulPetSet consul -InPlace"));
    }

    [Theory]
    [InlineData("-ReplacePods", 403, Denied)]
    [InlineData("-Label @{ team = 'a' }", 403, Denied)]
    [InlineData("", 405, "the server does not allow this method")]
    public void New_Pods_for_another_reason_are_no_risk(string parameter, int code, string text)
    {
        Refuse(Resize, code, text);
        Assert.DoesNotContain("permission is missing", Question($"{Update} {parameter}"), StringComparison.Ordinal);
    }

    [Fact]
    public void Permission_that_is_denied_only_during_the_update_is_a_warning()
    {
        Server.On("PATCH", Resize, static call =>
            call.Context.Request.Query.ContainsKey("dryRun")
                ? call.StatusAsync(200, "OK", "accepted")
                : call.StatusAsync(403, "Forbidden", Denied)
        );

        Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse(
                """{"requests":{"memory":"8Gi"}}"""
            )
        );
        StoreRevision(partition: 3);

        ShellResult result = Shell.Run($"try {{ {Update} @kube -Confirm:$false -WarningAction Stop }} catch {{}}");

        Assert.Matches("gets a new Pod.*alice.*locks", Assert.Single(result.Warnings));
    }

    private void AssertMethodOfRestart(bool needsNewPod)
    {
        Set.Consul.Settings["SkipLeaveOnInt"] = true;
        Shell.Set("token", new NetworkCredential(null, "new").SecurePassword);
        string plan = Shell.Show("Restart-ConsulPetSet consul @kube -InPlace -Token $token -WhatIf");
        bool keepsPods = Regex.Count(plan, "restart Consul inside") == 3;
        Assert.True(keepsPods != needsNewPod, plan);
    }

    private void AnswerCommands(int lostCommands)
    {
        Server.On("GET", ".*/exec", AnswerAsync);

        async Task AnswerAsync(FakeCall call)
        {
            using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
            if (Interlocked.Decrement(ref lostCommands) < 0)
            {
                byte[] status = [3, .. """{"status":"Success"}"""u8];
                await socket.SendAsync(status, WebSocketMessageType.Binary, endOfMessage: true, default);
            }

            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);
        }
    }

    private void Refuse(string path, int code, string message, string? cause = null, string? field = null)
    {
        var causes = new JsonArray();
        if (cause is not null)
        {
            causes.Add(new JsonObject { ["reason"] = cause, ["field"] = field });
        }

        Server.On("PATCH", path, call =>
            call.StatusAsync(code, "Refused", message, new JsonObject { ["causes"] = causes.DeepClone() })
        );
    }

    private void SetNodes(string otherMemory, string? providerId = null)
    {
        JsonObject ownNode = CreateNode("worker-1", "4Gi");
        var nodes = new JsonObject { ["items"] = new JsonArray(ownNode, CreateNode("other", otherMemory)) };
        Server.On("GET", "/api/v1/nodes", 200, nodes.ToJsonString());
        Server.On("GET", "/api/v1/nodes/worker-1", 200, ownNode.ToJsonString());

        JsonObject CreateNode(string name, string memory) =>
            new()
            {
                ["metadata"] = new JsonObject { ["name"] = name },
                ["spec"] = new JsonObject { ["providerID"] = providerId },
                ["status"] = new JsonObject
                {
                    ["allocatable"] = new JsonObject { ["cpu"] = "4", ["memory"] = memory },
                    ["conditions"] = JsonNode.Parse("""[{"type":"Ready","status":"True"}]"""),
                },
            };
    }
}
