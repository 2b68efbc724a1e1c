using System.Text.Json;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <summary>What Get-ConsulService accepts as a service, and how it shows one.</summary>
public sealed class ServiceNameTests : FakeShellTest
{
    private static readonly string[] Names = ["a/b", "consul", "svc1", "svc[", "svc[1]", "web"];

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Register(Server, consulNamespace: null);
    }

    [Theory]
    [InlineData("Get-ConsulService a/b", "a/b")]
    [InlineData("Get-ConsulService 'svc[1]'", "svc1 svc[1]")]
    [InlineData("Get-ConsulService 'svc`[1`]'", "svc[1]")]
    [InlineData("Get-ConsulService 'svc`['", "svc[")]
    [InlineData("'web', 'a/b' | Get-ConsulService", "web a/b")]
    [InlineData("'consul', 'w*' | Get-ConsulService -PetSet consul", "consul web")]
    [InlineData("Get-ConsulService 'svc`[1`]' @kube | Get-ConsulService -Instance", "svc[1]")]
    [InlineData("Get-ConsulService web -Instance @kube | Get-ConsulService", "web")]
    [InlineData("'default' | Get-ConsulService web -PetSet { \"$_/consul\" }", "web")]
    [InlineData("'consul' | Get-ConsulService", "consul")]
    [InlineData("Get-ConsulPetSet @kube | Get-ConsulService", "a/b consul svc1 svc[ svc[1] web")]
    public void Name_selects_its_services(string command, string expected) =>
        Assert.Equal(expected, $"{Shell.Ok($"({command} @kube).Name -join ' '")[0]}");

    [Theory]
    [InlineData("Get-ConsulService x/y", "ServiceNotFound")]
    [InlineData("'none' | Get-ConsulService -PetSet consul", "ServiceNotFound")]
    [InlineData("'none' | Get-ConsulService", "ServiceNotFound")]
    [InlineData("'consul' | Get-ConsulService web", "InvalidArgument")]
    public void Unknown_name_is_an_error(string command, string errorId) =>
        Assert.Equal(errorId, Shell.Run($"{command} @kube").ErrorId);

    [Fact]
    public async Task Piped_service_is_read_from_its_own_set()
    {
        await using FakeShell other = await FakeShell.StartAsync();
        Shell.Ok("Connect-ConsulPetSet consul -KubeConfig $other", ("other", other.Server.KubeConfig));
        ShellResult result = Shell.Ok("(Get-ConsulService web @kube | Get-ConsulService -Instance).KubeConfig");
        Assert.Equal(Server.KubeConfig, $"{result.Output.Single()}");
    }

    [Fact]
    public async Task Piped_service_is_read_from_the_cluster_of_a_pet_set_object()
    {
        await using FakeShell other = await FakeShell.StartAsync();
        Register(other.Server, consulNamespace: null);

        ShellResult result = Shell.Ok(
            "$set = Get-ConsulPetSet -KubeConfig $other; "
                + "(Get-ConsulService web @kube | Get-ConsulService -PetSet $set).KubeConfig",
            ("other", other.Server.KubeConfig)
        );

        Assert.Equal(other.Server.KubeConfig, $"{result.Output.Single()}");
    }

    [Theory]
    [InlineData("Get-ConsulService web -Address $address", null)]
    [InlineData("'web' | Get-ConsulService -Address $address", null)]
    [InlineData("Get-ConsulService web -Address $address | Get-ConsulService -Instance", null)]
    [InlineData("Get-ConsulService none -Address $address", "ServiceNotFound")]
    [InlineData("Get-ConsulService web -Address $address | Get-ConsulService -PetSet consul", "InvalidArgument")]
    [InlineData("Get-ConsulService web -Address $address | Test-ConsulService | ForEach-Object {}", "InvalidArgument")]
    [InlineData("'consul' | Get-ConsulService web -Address $address", "InvalidArgument")]
    public async Task Address_is_asked_instead_of_the_default_pet_set(string command, string? errorId)
    {
        await using FakeApiServer agent = await StartAgentAsync();
        Shell.Ok("Connect-ConsulPetSet consul @kube");
        int requestCount = Server.Requests.Count;

        ShellResult result = Shell.Run($"({command}).ConsulAddress", ("address", $"{agent.Address}"));

        Assert.Equal(errorId, result.ErrorId);
        Assert.Equal(errorId is null ? $"{agent.Address}" : string.Empty, string.Concat(result.Output));
        Assert.Equal(requestCount, Server.Requests.Count);
    }

    [Theory]
    [Trait(Tier.Trait, Tier.CI)]
    [InlineData("web")]
    [InlineData("consul")]
    public async Task Piped_name_goes_to_the_address_in_the_environment_without_a_kubeconfig(string name)
    {
        await using FakeApiServer agent = await StartAgentAsync();
        string command = $"('{name}' | Get-ConsulService -ErrorAction Stop).Name";
        string[] lines = FreshProcess.Run(
            $"Import-Module '{Repository.Manifest}'; try {{ {command} }} catch {{ $_.FullyQualifiedErrorId }}",
            null,
            ("KUBECONFIG", "/none/such"),
            ("CONSUL_HTTP_ADDR", $"{agent.Address}")
        );
        Assert.Equal(name, lines[0]);
    }

    [Theory]
    [InlineData("a/b", "a/b")]
    [InlineData("svc`[1`]", "svc[1]")]
    public void Piped_service_is_tested_under_its_exact_name(string pattern, string name)
    {
        ShellResult result = Shell.Run($"(Get-ConsulService '{pattern}' @kube | Test-ConsulService).Service");
        Assert.Null(result.ErrorId);
        Assert.Equal([name], result.Output.Select(static service => $"{service}").Distinct());
    }

    [Fact]
    public void Table_of_instances_shows_the_service_and_the_node() =>
        Assert.Matches(
            @"(?s)Service: web in default/consul.*\nweb-1 +worker +Passing",
            Shell.Show("Get-ConsulService web -Instance @kube")
        );

    [Fact]
    public void Instance_has_its_tags() =>
        Assert.Equal("blue v2", $"{Shell.Ok("(Get-ConsulService web -Instance @kube).Tags -join ' '")[0]}");

    [Theory]
    [InlineData("web")]
    [InlineData("*")]
    public void Namespace_of_Consul_Enterprise_is_named_without_a_warning(string name)
    {
        Assert.DoesNotContain("Enterprise", Shell.Show($"Get-ConsulService {name} @kube"), StringComparison.Ordinal);
        Register(Server, consulNamespace: "shop");

        ShellResult result = Shell.Ok($"Get-ConsulService {name} @kube");

        Assert.Empty(result.Warnings);
        Assert.Matches("only the namespace 'shop' of Consul Enterprise", Shell.Host.Screen);
    }

    private async Task<FakeApiServer> StartAgentAsync()
    {
        FakeApiServer agent = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        agent.On("GET", "/v1/(?<path>.+)", call => Set.Consul.AnswerAsync("consul-0", call["path"], call));
        Register(agent, consulNamespace: null);
        return agent;
    }

    private static void Register(FakeApiServer server, string? consulNamespace)
    {
        var node = new { Node = "worker", Services = Names.Select(CreateService) };
        server.On("GET", ".*/v1/(catalog/nodes|internal/ui/nodes)", 200, JsonSerializer.Serialize(new[] { node }));
        Dictionary<string, string[]> tagsByName = Names.ToDictionary(
            static name => name,
            static _ => Array.Empty<string>()
        );
        server.On("GET", ".*/v1/catalog/services", 200, JsonSerializer.Serialize(tagsByName));
        server.On("GET", ".*/v1/health/connect/.*", 200, "[]");
        server.On("GET", ".*/v1/health/service/.*", call =>
        {
            string name = Uri.UnescapeDataString(call.Request.Path.Split('/')[^1]);
            var entries = Names.Where(name.Equals).Select(match => new { Node = node, Service = CreateService(match) });
            return call.AnswerAsync(200, JsonSerializer.Serialize(entries));
        });

        object CreateService(string name) =>
            new
            {
                ID = $"{name}-1",
                Service = name,
                Tags = (string[])["blue", "v2"],
                Namespace = consulNamespace,
            };
    }
}
