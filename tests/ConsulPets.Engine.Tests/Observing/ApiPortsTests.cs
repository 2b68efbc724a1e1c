using System.Text.Json;

namespace ConsulPets.Engine.Tests.Observing;

public sealed class ApiPortsTests
{
    [Theory]
    [InlineData("""{"args":["agent","-http-port=18500"],"ports":[{"containerPort":8500}]}""", "", "http:18500")]
    [InlineData("""{"args":["agent","-http-port","18500"]}""", """{"ports":{"http":1}}""", "http:18500")]
    [InlineData("""{"command":["sh","-c","consul agent -hcl='ports { http = -1, https = 443 }'"]}""", "", "https:443")]
    [InlineData(
        """{"env":[{"name":"CONSUL_LOCAL_CONFIG","value":"{\"ports\":{\"dns\":53,\"http\":80}}"}]}""",
        "",
        "http:80"
    )]
    [InlineData("{}", """{"addresses":{"http":"0.0.0.0"},"ports":{"https":9501,"http":9500}}""", "http:9500")]
    [InlineData("{}", "ports {\n  # http = 1\n  http = 9500\n}", "http:9500")]
    [InlineData("{}", """{"ports":{"https":8501}}""", "http:8500")]
    [InlineData("{}", """{"ports":{"grpc":8502},"limits":{"http":5}}""", "http:8500")]
    [InlineData("""{"ports":[{"name":"http","containerPort":18500}]}""", "", "http:18500")]
    [InlineData("""{"ports":[{"name":"https","containerPort":18501}]}""", "", "https:18501")]
    [InlineData("""{"ports":[{"name":"http","containerPort":8080},{"containerPort":8500}]}""", "", "http:8500")]
    public void Port_comes_from_arguments_then_configuration_then_declared_ports(
        string container,
        string file,
        string expected
    )
    {
        ConsulPort port = ApiPorts.FromContainer(JsonSerializer.Deserialize<JsonElement>(container), file).Port;
        Assert.Equal(expected, $"{port.Scheme}:{port.Number}");
    }
}
