using System.Text.Json;

namespace ConsulPets.Tests.Services;

/// <summary>Each test reads the service 'web' by its name and by a pattern, which are different requests.</summary>
public sealed class GetConsulServiceTests : FakeShellTest
{
    private const string Injector = "consul-k8s-endpoints-controller";

    private static readonly Dictionary<string, Entry> Entries = new()
    {
        ["instance"] = new("w1"),
        ["injected"] = new("w1", ManagedBy: Injector),
        ["gateway"] = new("w1", "mesh-gateway", ManagedBy: Injector),
        ["sidecar"] = new("p1", "connect-proxy", "w1"),
        ["other-sidecar"] = new("p2", "connect-proxy", "w2"),
        ["proxy"] = new("p1", "connect-proxy"),
    };

    [Theory]
    [InlineData("sidecar", "Critical 0 0 1", "sidecar 'p1' .* instance 'w1' is not")]
    [InlineData("instance sidecar other-sidecar", "Critical 1 0 1", "sidecar 'p2' .* instance 'w2' is not")]
    [InlineData("injected", "Critical 0 0 1", "'w1' has no sidecar")]
    public void Half_of_a_registration_is_critical(string entries, string expected, string output)
    {
        Register(entries);
        AssertStatus(expected);
        Assert.Matches(output, Shell.Show("(Get-ConsulService web -Instance @kube).Output"));
    }

    [Theory]
    [InlineData("instance")]
    [InlineData("injected sidecar")]
    [InlineData("injected proxy")]
    [InlineData("gateway")]
    [InlineData("proxy")]
    public void Whole_registration_passes(string entries)
    {
        Register(entries);
        AssertStatus("Passing 1 0 0");
    }

    [Theory]
    [InlineData("sidecar", "web-sidecar-proxy")]
    [InlineData("injected", "web")]
    public void Half_that_ACLs_hide_is_not_missing_and_is_named_as_unread(string entries, string readableName)
    {
        Register(entries, isFiltered: true);
        AllowOnly(readableName);

        ShellResult result = Shell.Ok("(Get-ConsulService @kube).Status");

        Assert.Equal("Passing", $"{result.Output.Single()}");
        Assert.Matches("^ACLs hide.*only the instance or only the sidecar: web", Assert.Single(result.Warnings));
    }

    [Theory]
    [InlineData("sidecar", "web")]
    [InlineData("injected", "web-sidecar-proxy")]
    public void Half_that_the_token_could_read_is_missing(string entries, string readableName)
    {
        Register(entries, isFiltered: true);
        AllowOnly(readableName);
        AssertStatus("Critical 0 0 1");
    }

    // The reader role cannot send a POST.
    [Theory]
    [InlineData(true, "Passing")]
    [InlineData(false, "Critical")]
    public void Response_for_the_missing_name_decides_if_the_permissions_are_unknown(bool isHidden, string expected)
    {
        Register("sidecar", isFiltered: true);
        Server.On("POST", ".*/internal/acl/authorize", static call => call.StatusAsync(403, "Forbidden", "forbidden"));
        if (!isHidden)
        {
            Server.On("GET", ".*/v1/health/service/web", 200, "[]");
        }

        Assert.Equal(expected, $"{Shell.Ok("(Get-ConsulService @kube).Status").Output.Single()}");
    }

    [Fact]
    public void Sidecar_that_Consul_returns_for_a_name_proves_that_the_token_can_read_that_name()
    {
        Register("sidecar", isFiltered: true);
        Assert.Equal("Critical", $"{Shell.Ok("(Get-ConsulService web @kube).Status").Output.Single()}");
    }

    // Consul accepts any word in the catalog, and its DNS omits only critical instances.
    [Theory]
    [InlineData("critical", "Critical 0 0 1")]
    [InlineData("maintenance", "Warning 0 1 0")]
    [InlineData("Passing", "Warning 0 1 0")]
    [InlineData("", "Warning 0 1 0")]
    public void Only_a_passing_check_passes(string status, string expected)
    {
        Register("instance sidecar", nodeStatus: status);
        AssertStatus(expected);
    }

    private void AllowOnly(string service) => Server.On("POST", ".*/internal/acl/authorize", call =>
        {
            bool isAllowed = $"{call.Request.Body}".Contains($"\"{service}\"", StringComparison.Ordinal);
            return call.AnswerAsync(200, JsonSerializer.Serialize(new[] { new { Allow = isAllowed } }));
        });

    private void AssertStatus(string expected)
    {
        const string Format = "ForEach-Object { ($_.Status, $_.Passing, $_.Warning, $_.Critical) -join ' ' }";
        Assert.All(["web", "w*"], name =>
            Assert.Equal(expected, $"{Shell.Ok($"Get-ConsulService {name} @kube | {Format}").Output.Single()}")
        );
    }

    private void Register(string names, string nodeStatus = "passing", bool isFiltered = false)
    {
        Entry[] entries = [.. names.Split(' ').Select(static name => Entries[name])];
        object[] checks = [new { CheckID = "serfHealth", Status = nodeStatus }];
        var node = new
        {
            Node = "n",
            Services = entries.Select(static entry => entry.ToService()),
            Checks = checks,
        };
        Answer("catalog/nodes|internal/ui/nodes", [node]);
        Answer("health/service/web", entries.Where(static entry => !entry.IsProxy).Select(ToHealthEntry));
        Answer("health/connect/web", entries.Where(static entry => entry.IsProxy).Select(ToHealthEntry));

        object ToHealthEntry(Entry entry) =>
            new
            {
                Node = node,
                Service = entry.ToService(),
                Checks = checks,
            };

        void Answer(string path, IEnumerable<object> items) => Server.On("GET", $".*/v1/({path})", call =>
            {
                if (isFiltered)
                {
                    call.Context.Response.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";
                }

                return call.AnswerAsync(200, JsonSerializer.Serialize(items));
            });
    }

    private sealed record Entry(string Id, string Kind = "", string? SidecarOf = null, string ManagedBy = "")
    {
        public bool IsProxy => Kind == "connect-proxy";

        public object ToService() =>
            new
            {
                ID = Id,
                Service = IsProxy ? "web-sidecar-proxy" : "web",
                Kind,
                Proxy = new { DestinationServiceName = IsProxy ? "web" : null, DestinationServiceID = SidecarOf },
                Meta = new Dictionary<string, string>
                {
                    ["managed-by"] = ManagedBy,
                    ["k8s-namespace"] = "shop",
                    ["pod-name"] = "web-1",
                },
            };
    }
}
