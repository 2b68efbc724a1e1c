using System.Text;
using ConsulPets.Sessions;

namespace ConsulPets.Model.Tests.Sessions;

public sealed class HostRulesTests
{
    [Theory]
    [InlineData("")]
    [InlineData("127.0.0.1:8500")]
    [InlineData("192.0.2.1")]
    [InlineData("[::1]:8500")]
    [InlineData("[::ffff:127.0.0.1]")]
    [InlineData("LocalHost.:8500")]
    [InlineData("east.localhost")]
    [InlineData("localhost.localdomain")]
    [InlineData("host.docker.internal:8500")]
    [InlineData("laptop")]
    [InlineData("laptop.home.arpa")]
    [InlineData("consul.service.consul")]
    [InlineData("consul-server.consul.svc")]
    [InlineData("consul-server.consul.svc.cluster.LOCAL")]
    public void Address_or_private_name_is_accepted(string host) => Assert.Null(FindPublicName("/", host));

    [Theory]
    [InlineData("/", "example.org")]
    [InlineData("/", "localhost.example.org:8500")]
    [InlineData("/", "127.0.0.1.example.org")]
    [InlineData("/", "shop.example.org.")]
    [InlineData("/", "shop.notlocal")]
    [InlineData("/", "localhost\r\nHost: example.org")]
    [InlineData("http://localhost:1@example.org/", "localhost")]
    [InlineData("http://localhost/", "example.org")]
    public void Public_name_is_found(string target, string host) => Assert.NotNull(FindPublicName(target, host));

    [Fact]
    public void Names_in_the_path_and_in_other_headers_do_not_count() =>
        Assert.Null(FindPublicName("/v1/kv/http://example.org", "localhost\r\nX-Forwarded-Host: example.org"));

    private static string? FindPublicName(string target, string host) =>
        HostRules.FindPublicName(
            HttpHead.Parse(Encoding.ASCII.GetBytes($"GET {target} HTTP/1.1\r\nHost: {host}\r\n\r\n"))!
        );
}
