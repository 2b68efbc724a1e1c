using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;
using static ConsulPets.Sandbox.Tests.Api.ApiFixture;

namespace ConsulPets.Sandbox.Tests.Api;

public sealed class AccessTests
{
    [Theory]
    [InlineData("GET", "configmaps", HttpStatusCode.OK)]
    [InlineData("GET", "configmaps/named", HttpStatusCode.OK)]
    [InlineData("GET", "configmaps/other", HttpStatusCode.Forbidden)]
    [InlineData("DELETE", "configmaps/named", HttpStatusCode.Forbidden)]
    [InlineData("GET", "secrets", HttpStatusCode.Forbidden)]
    public async Task A_service_account_has_only_the_permissions_of_its_role(
        string method,
        string path,
        HttpStatusCode expected
    )
    {
        await using ApiFixture api = await StartAsync();
        api.Registry.Create(ResourceKinds.ConfigMaps, "default", Named("named"), WriteRequest.Controller);
        api.Registry.Create(
            ResourceKinds.Roles,
            "default",
            Named(
                "reader",
                (JsonObject)
                    JsonNode.Parse(
                        """
                        {
                          "rules": [
                            { "apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"] },
                            { "apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["named"], "verbs": ["get"] }
                          ]
                        }
                        """
                    )!
            ),
            WriteRequest.Controller
        );
        api.Registry.Create(
            ResourceKinds.RoleBindings,
            "default",
            Named(
                "reader",
                (JsonObject)
                    JsonNode.Parse(
                        """
                        {
                          "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader" },
                          "subjects": [{ "kind": "ServiceAccount", "name": "operator", "namespace": "default" }]
                        }
                        """
                    )!
            ),
            WriteRequest.Controller
        );
        using HttpClient account = api.CreateClient(CreateAccount(api));

        (HttpStatusCode code, JsonNode json) = await SendAsync(account, method, $"{Namespace}/{path}");
        Assert.Equal(expected, code);
        Assert.Equal(
            expected == HttpStatusCode.Forbidden,
            json.GetString("message")?.Contains("\"system:serviceaccount:default:operator\" cannot") == true
        );
    }

    [Fact]
    public async Task A_token_is_rejected_after_its_Secret_is_deleted_and_never_allows_faults()
    {
        await using ApiFixture api = await StartAsync();
        using HttpClient account = api.CreateClient(CreateAccount(api));
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(account, "GET", "/version")).Code);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await SendAsync(account, "POST", "/sandbox/faults", """{ "effect": "drop" }""")).Code
        );
        await api.SendAsync("DELETE", $"{Namespace}/secrets/token");
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(account, "GET", "/version")).Code);

        using HttpClient nobody = api.CreateClient(null);
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(nobody, "GET", "/version")).Code);
    }

    private static string CreateAccount(ApiFixture api)
    {
        api.Registry.Create(ResourceKinds.ServiceAccounts, "default", Named("operator"), WriteRequest.Controller);
        string token = Guid.NewGuid().ToString("n");
        JsonObject secret = Named(
            "token",
            new JsonObject
            {
                ["type"] = "kubernetes.io/service-account-token",
                ["metadata"] = new JsonObject
                {
                    ["annotations"] = new JsonObject { ["kubernetes.io/service-account.name"] = "operator" },
                },
                ["data"] = new JsonObject { ["token"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(token)) },
            }
        );
        api.Registry.Create(ResourceKinds.Secrets, "default", secret, WriteRequest.Controller);
        return token;
    }
}
