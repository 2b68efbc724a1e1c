using System.Text.Json;
using ConsulPets.Tests.Hazards;

namespace ConsulPets.Tests.Diagnostics;

public sealed class SigningProbeTests : IAsyncLifetime
{
    private const string Leaf = ".*/v1/agent/connect/ca/leaf/.*";
    private const string RateLimit = "Rate limit reached, try again later";
    private const string Certificate = """{"CertPEM":"-----BEGIN CERTIFICATE-----"}""";

    private HazardSet hazards = null!;

    private string[] LeafRequests =>
        [
            .. hazards
                .Server.Requests.Select(static request => request.Path)
                .Where(static path => path.Contains("/ca/leaf/", StringComparison.Ordinal)),
        ];

    public async Task InitializeAsync()
    {
        hazards = await HazardSet.StartAsync();
        var roots = new { Roots = new[] { new { Active = true, RootCert = hazards.Server.CA.Pem } } };
        new FaultySet(hazards).Answer(".*/connect/ca/roots", JsonSerializer.Serialize(roots));
        hazards.Server.On("GET", Leaf, 200, Certificate);
    }

    public async Task DisposeAsync() => await hazards.DisposeAsync();

    [Fact]
    public void Only_deep_checks_request_a_certificate_and_each_uses_a_new_name()
    {
        Assert.Contains("has signed", Check("-Deep"), StringComparison.Ordinal);
        Assert.Contains("has signed", Check("-Deep"), StringComparison.Ordinal);
        Assert.Contains("Not checked: whether the CA signs", Check(string.Empty), StringComparison.Ordinal);

        Assert.Equal(2, LeafRequests.Length);
        Assert.Distinct(LeafRequests);
    }

    [Theory]
    [InlineData(500, "error issuing cert:\n\n* bad token hvs.CAESIJ0123456789abcdefghij", @"Failed: .*cert: \* bad")]
    [InlineData(200, "null", "Failed: .*without a certificate")]
    [InlineData(500, "SPIFFE ID in CSR from a different trust domain: a, we are b", "Skipped: .*trust domain")]
    [InlineData(500, "No cluster leader", "Warning: .*No cluster leader")]
    [InlineData(403, "Permission denied", "Not checked: .*service:write")]
    [InlineData(403, "Endpoint is blocked by agent configuration", "Not checked: .*block_endpoints")]
    public void Response_decides_the_result(int status, string body, string expected)
    {
        hazards.Server.On("GET", Leaf, call => call.TextAsync(status, body));

        string check = Check("-Deep");

        Assert.Matches(expected, check);
        Assert.DoesNotContain("hvs.", check, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, "raft.apply", "Warning: .*Rate limit reached.*CSRMaxPerSecond")]
    [InlineData(200, "fsm.ca.leaf", "Passed: .*has signed 500 certificates")]
    [InlineData(403, "fsm.ca.leaf", "Skipped: .*Not checked: .*rate limit")]
    public void Lasting_rate_limit_passes_only_if_the_CA_signs_for_others(int status, string metric, string expected)
    {
        string metrics = $$"""
            { "Gauges": [{ "Name": "consul.runtime.alloc_bytes", "Value": 1 }],
              "Samples": [{ "Name": "consul.{{metric}}", "Count": 500 }] }
            """;
        hazards.Server.On("GET", ".*/agent/metrics", call => call.TextAsync(status, metrics));
        hazards.Server.On("GET", Leaf, static call => call.TextAsync(429, RateLimit));

        Assert.Matches(expected, Check("-Deep"));
    }

    [Fact]
    public void Rate_limit_that_ends_within_the_time_limit_passes()
    {
        hazards.Server.On("GET", Leaf, call =>
            LeafRequests.Length < 9 ? call.TextAsync(429, RateLimit) : call.TextAsync(200, Certificate)
        );
        Assert.Matches("Passed: .*has signed a new certificate", Check("-Deep"));
    }

    [Fact]
    public void Token_without_the_permission_sends_no_request()
    {
        hazards.Server.On("POST", ".*/internal/acl/authorize", 200, """[{"Allow":false}]""");

        Assert.Matches("Not checked: .*service:write", Check("-Deep"));
        Assert.Empty(LeafRequests);
    }

    [Fact]
    public void Next_server_is_asked_after_an_error()
    {
        hazards.Server.On("GET", ".*:consul-0:.*/ca/leaf/.*", 500, "broken");
        Assert.Contains("has signed", Check("-Deep"), StringComparison.Ordinal);
    }

    private string Check(string parameters) =>
        $"{hazards.Shell.Run($"Test-ConsulPetSet consul @kube {parameters} | Where-Object Name -eq MeshCA")[0]}";
}
