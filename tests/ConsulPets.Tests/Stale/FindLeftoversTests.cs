using ConsulPets.Fakes;

namespace ConsulPets.Tests.Stale;

/// <summary>Responses that neither the test cluster nor its Consul produces.</summary>
public sealed class FindLeftoversTests : FakeShellTest
{
    private const string Find = "Find-StalePet consul @kube -IntervalSeconds 2 -Kind Service, Node -SingleCluster";
    private const string Pods = "/api/v1/pods";
    private const string Node = """{"Node":"lost-virtual","ModifyIndex":3}""";
    private const string WithWeb = """{"items":[{"metadata":{"namespace":"shop","name":"web-0","uid":"now"}}]}""";

    private const string Services = $$$"""
        {"Node":{{{Node}}},"Services":[{"ID":"web-0-web","Service":"web","ModifyIndex":7,
         "Meta":{"managed-by":"consul-k8s-endpoints-controller","k8s-namespace":"shop","pod-name":"web-0"}}]}
        """;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Host.Clock = TestClock.Skipping();
        Server.On("GET", ".*/v1/acl/token/self", 200, """{"AccessorID":"cleaner","Policies":[{"ID":"cleanup"}]}""");
        Server.On("GET", ".*/v1/catalog/nodes", 200, $"[{Node}]");
        Server.On("GET", ".*/v1/catalog/node-services/lost-virtual", 200, Services);
        Server.On("GET", "/api/v1/nodes", 200, """{"items":[{"metadata":{"name":"node-1"}}]}""");
        Server.On(
            "GET",
            Pods,
            200,
            """{"items":[{"metadata":{"namespace":"default","name":"consul-0","uid":"server"}}]}"""
        );
    }

    [Fact]
    public void Leftovers_are_searched_only_with_Kind()
    {
        Assert.Empty(Shell.Ok("Find-StalePet consul @kube -IntervalSeconds 2 -SingleCluster").Output);
        Assert.DoesNotContain(Server.Requests, static request =>
            request.Path == Pods || request.Path.Contains("/v1/catalog/", StringComparison.Ordinal)
        );
        Assert.Equal(["web-0-web", "lost-virtual"], Names(Shell.Ok(Find)));
    }

    [Theory]
    [InlineData(
        410,
        """{"kind":"Status","reason":"Expired","message":"The provided continue parameter is too old","code":410}"""
    )]
    [InlineData(404, "404 page not found")]
    [InlineData(200, "{}")]
    [InlineData(200, "<html>Sign in</html>")]
    [InlineData(200, """{"items":[{"metadata":""")]
    public void Nothing_is_listed_if_the_second_page_of_Pods_fails(int status, string body)
    {
        OnSecondPage(status, body);
        ShellResult result = Shell.Run(Find);
        Assert.Equal((0, 1), (result.Output.Count, result.Errors.Count));
    }

    [Fact]
    public void Pod_on_the_second_page_keeps_its_instance()
    {
        OnSecondPage(200, WithWeb);
        Assert.Empty(Shell.Ok(Find).Output);
    }

    [Fact]
    public void Pod_in_the_second_observation_keeps_its_instance()
    {
        Server.On("GET", Pods, 200, WithWeb);
        Server.FailNext(1, "GET", Pods, 200, """{"items":[]}""");
        Assert.Empty(Shell.Ok(Find).Output);
    }

    [Fact]
    public void Instance_stays_if_the_check_of_its_Pod_returns_no_list()
    {
        Server.On("GET", "/api/v1/namespaces/shop/pods", 200, "{}");
        Assert.NotEmpty(Shell.Run($"{Find} | Remove-StalePet -Confirm:$false").Errors);
        Assert.DoesNotContain(Server.Requests, static request =>
            request.Path.EndsWith("/v1/txn", StringComparison.Ordinal)
        );
    }

    // Teleport removes a Pod from a list, and denies the request for it. The role of version 0.4 only lacks the
    // permission.
    [Theory]
    [InlineData(200, "{}", "MemberNotStale")]
    [InlineData(403, """{"allowed":false,"denied":true}""", "KubernetesForbidden")]
    [InlineData(403, """{"allowed":true}""", "KubernetesForbidden")]
    [InlineData(403, """{"allowed":false}""", null)]
    [InlineData(404, "{}", null)]
    public void Empty_list_alone_does_not_prove_that_a_Pod_is_gone(int status, string review, string? error)
    {
        Server.On("GET", "/api/v1/namespaces/shop/pods", 200, """{"items":[]}""");
        const string Forbidden =
            """{"kind":"Status","reason":"Forbidden","message":"pods is forbidden: User \"fake-user\" cannot get resource \"pods\""}""";
        Server.On(
            "GET",
            "/api/v1/namespaces/shop/pods/web-0",
            status,
            status == 403 ? Forbidden : """{"metadata":{"uid":"now"}}"""
        );
        Server.On("POST", ".*/selfsubjectaccessreviews", 201, $$"""{"status":{{review}}}""");
        Server.On("PUT", ".*/v1/txn", 200, "{}");
        const string Remove =
            "Find-StalePet consul @kube -IntervalSeconds 2 -Kind Service -SingleCluster | Remove-StalePet";
        Assert.Equal(error, Shell.Run($"{Remove} -WhatIf").ErrorId);
        Assert.Equal(error, Shell.Run($"{Remove} -Confirm:$false").ErrorId);
        Assert.Equal(
            error is null,
            Server.Requests.Any(static request => request.Path.EndsWith("/v1/txn", StringComparison.Ordinal))
        );
        Assert.Equal(
            error is null,
            Shell.Host.Screen.Contains("Removed 1 stale item (Service: 1).", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Failed", 1)]
    [InlineData("Succeeded", 1)]
    [InlineData("Unknown", 0)]
    public void Pod_in_a_final_phase_is_dead(string phase, int count)
    {
        Server.On(
            "GET",
            Pods,
            200,
            $$$"""{"items":[{"metadata":{"namespace":"shop","name":"web-0","uid":"now"},"status":{"phase":"{{{phase}}}"}}]}"""
        );
        Assert.Equal(count, Names(Shell.Ok(Find)).Count(static name => name == "web-0-web"));
    }

    [Fact]
    public void Search_says_what_it_has_covered() =>
        Assert.Matches(
            "for Member, RaftPeer, WanMember.* Volume, and found nothing stale.\\s.*-Kind All",
            Shell.Show("Find-StalePet consul @kube -IntervalSeconds 2")
        );

    [Fact]
    public void Node_stays_with_a_warning_if_Consul_reports_hidden_instances()
    {
        Server.On("GET", ".*/v1/catalog/node-services/lost-virtual", static call =>
        {
            call.Context.Response.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";
            return call.AnswerAsync(200, Services);
        });
        ShellResult result = Shell.Ok(Find);
        Assert.Equal(["web-0-web"], Names(result));
        Assert.Contains("service:read", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.21.4:3f2b4ab1", "00000000-0000-0000-0000-000000000002")]
    [InlineData("1.10.12:3f2b4ab1", "cleaner")]
    public void Node_stays_with_a_warning_if_Consul_would_not_report_hidden_instances(string build, string accessor)
    {
        Set.Consul.Members[1] = Set.Consul.Members[1] with { Build = build };
        Server.On("GET", ".*/v1/acl/token/self", 200, $$"""{"AccessorID":"{{accessor}}"}""");
        ShellResult result = Shell.Ok(Find);
        Assert.Equal(["web-0-web"], Names(result));
        Assert.Contains("management token", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, "]", null)]
    [InlineData(200, ",{", "ConsulRequestFailed")]
    [InlineData(500, "]", "ConsulRequestFailed")]
    public void Tokens_are_listed_only_from_a_complete_list(int status, string end, string? error)
    {
        const string Token = """
            {"AccessorID":"old","Local":true,"CreateTime":"2020-01-01T00:00:00Z","Description":"token created via login: {\"pod\":\"shop/web-0\"}"}
            """;
        Server.On("GET", ".*/v1/acl/auth-methods", 200, """[{"Name":"k8s","Type":"kubernetes"}]""");
        Server.On("GET", ".*/v1/acl/auth-method/k8s", 200, $$$"""{"Config":{"Host":"{{{Server.Address}}}"}}""");
        Server.On("GET", ".*/v1/acl/tokens", status, $"[{Token}{end}");
        ShellResult result = Shell.Run("Find-StalePet consul @kube -IntervalSeconds 2 -Kind Token");
        Assert.Equal((error, error is null ? 1 : 0), (result.ErrorId, result.Output.Count));
    }

    [Theory]
    [InlineData(true, "it has 1 service instance")]
    [InlineData(false, "its Kubernetes node exists")]
    public void Node_stays_if_it_is_in_use_after_the_search(bool hasInstance, string reason)
    {
        Shell.Set("found", Shell.Ok(Find).Output[^1]);
        Server.On(
            "GET",
            ".*/v1/catalog/node-services/lost-virtual",
            200,
            hasInstance ? Services : $$"""{"Node":{{Node}},"Services":[]}"""
        );
        Server.On("GET", "/api/v1/nodes", 200, """{"items":[{"metadata":{"name":"lost"}}]}""");
        Server.On("GET", "/api/v1/nodes/lost", 200, """{"metadata":{"name":"lost"}}""");

        ShellResult result = Shell.Run("$found | Remove-StalePet -Confirm:$false");

        Assert.Contains(reason, $"{Assert.Single(result.Errors)}", StringComparison.Ordinal);
        Assert.DoesNotContain(Server.Requests, static request =>
            request.Path.EndsWith("/v1/txn", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Instance_that_changed_after_the_search_is_reported()
    {
        Shell.Set("found", Shell.Ok(Find).Output[0]);
        Server.On(
            "PUT",
            ".*/v1/txn",
            409,
            """{"Errors":[{"OpIndex":0,"What":"failed to delete service, index is stale"}]}"""
        );

        ShellResult result = Shell.Run("$found | Remove-StalePet -Confirm:$false");

        Assert.Contains(
            "changed or removed after the search",
            $"{Assert.Single(result.Errors)}",
            StringComparison.Ordinal
        );
    }

    private static IEnumerable<string> Names(ShellResult result) =>
        result.Output.Select(static item => item.ToString());

    private void OnSecondPage(int status, string body) =>
        Server.On("GET", Pods, call =>
            call.Parameter("continue") is null
                ? call.AnswerAsync(200, """{"metadata":{"continue":"next"},"items":[]}""")
                : call.AnswerAsync(status, body)
        );
}
