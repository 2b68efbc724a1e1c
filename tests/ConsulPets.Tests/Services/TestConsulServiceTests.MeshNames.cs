namespace ConsulPets.Tests.Services;

/// <content>The Pod is in the mesh as 'web', and is also registered as 'web-http' without a proxy.</content>
public sealed partial class TestConsulServiceTests
{
    private const string WrongCures = "Replace its Pod|Inject its Pods|the same name|allow it in";

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"external-k8s-ns":"shop","external-k8s-ref-name":"web-1"}""")]
    public void Second_name_of_an_injected_Pod_leads_to_its_name_in_the_mesh(string meta)
    {
        RegisterSecondName(meta);

        string results = Results("web-http -From api");

        Assert.Matches("^Upstream: Failed: .*in the mesh as 'web'", results);
        Assert.DoesNotMatch(WrongCures, results);
        Assert.DoesNotMatch("Failed", Results("web-http"));
    }

    [Fact]
    public void Address_leads_to_the_name_in_the_mesh_if_no_Pod_is_found()
    {
        RegisterSecondName("{}");
        Set.Cluster.Remove("shop", "services", "web-http");
        Assert.Matches("^Upstream: Failed: .*in the mesh as 'web'.*No Pod was found", Results("web-http -From api"));
    }

    [Fact]
    public void Second_name_of_a_caller_leads_to_its_name_in_the_mesh()
    {
        RegisterSecondName("{}");
        Assert.Matches("^Upstream: Failed: .*in the mesh as 'web'.*-From", Results("web -From web-http"));
    }

    [Fact]
    public void Name_in_the_mesh_needs_a_proxy_of_the_same_Pod()
    {
        RegisterSecondName("{}");
        ChangeInstances("connect", "web-1", "web-2");

        string results = Results("web-http -From api");

        Assert.Matches("Registration: Failed: .*no sidecar proxy", results);
        Assert.DoesNotMatch("in the mesh as|Inject its Pods", results);
    }

    private void RegisterSecondName(string meta)
    {
        AddService("web-http");
        Answer(
            "(health|catalog)/service/web-http",
            $$"""[{"Node":{"Node":"n"},"Service":{"ID":"w","Address":"10.9.0.1","Port":8080,"Meta":{{meta}} } }]"""
        );
        Answer(
            "health/(service|connect)/api",
            """[{"Service":{"Proxy":{"Upstreams":[{"DestinationName":"web-http","LocalBindPort":1234}]}}}]"""
        );
        Server.On("GET", ".*/acl/tokens", static call =>
            call.AnswerAsync(200, call.Parameter("servicename") == "web-http" ? "[]" : Tokens)
        );
        Answer("acl/token/a", """{"ServiceIdentities":[{"ServiceName":"web"}]}""");
    }
}
