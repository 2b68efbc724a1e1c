using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>
/// Update-ConsulPetSet with -StorageClass. The StatefulSet and the volume of consul-0 already have the class.
/// </summary>
public sealed class UpdateStorageTests : FakeShellTest
{
    private const string Update = "Update-ConsulPetSet consul @kube -StorageClass standard";
    private const string Claims = "persistentvolumeclaims";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Change(static set => set["spec"]!["volumeClaimTemplates"]![0]!["spec"]!["storageClassName"] = "standard");
        SetClass(0, "standard");
        Server.On("GET", ".*/v1/catalog/nodes", call =>
            call.AnswerAsync(
                new JsonArray([
                    .. Set.Consul.Members.Select(static member => new JsonObject
                    {
                        ["Node"] = member.Name,
                        ["ID"] = member.NodeId,
                    }),
                ])
            )
        );
    }

    [Theory]
    [InlineData("", "consul-1, consul-2")]
    [InlineData("-StopAfter consul-2", "consul-2")]
    public void The_prompt_names_the_servers_whose_volumes_are_replaced(string parameters, string servers)
    {
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"{Update} {parameters}");
        Assert.EndsWith($"one at a time: {servers}.", Assert.Single(Shell.Host.Questions), StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void A_volume_that_the_prompt_did_not_name_is_not_replaced()
    {
        // The reset of consul-2 is interrupted after its volume is deleted.
        Server.FailNext(1, "DELETE", ".*/pods/consul-2", 403, "forbidden");
        Assert.NotEmpty(Shell.Run("Reset-ConsulPet consul-2 @kube -Force -Confirm:$false").Errors);
        Set.AddClaim(2);
        SetClass(2, "standard");

        // The volume of consul-0 gets another class after the prompt.
        Action<string, JsonObject> controller = Set.Cluster.OnDeleted!;
        Set.Cluster.OnDeleted = (plural, item) =>
        {
            controller(plural, item);
            string name = (string)item["metadata"]!["name"]!;
            if (plural == Claims)
            {
                Set.AddClaim(name[^1] - '0');
                SetClass(name[^1] - '0', "standard");
            }
            else if (name == "consul-2")
            {
                SetClass(0, "other");
            }
        };
        ShellResult result = Shell.Run($"{Update} -TimeoutSeconds 5");
        Assert.EndsWith(
            "one at a time: consul-2, consul-1.",
            Assert.Single(Shell.Host.Questions),
            StringComparison.Ordinal
        );
        Assert.Equal(
            ["data-consul-2", "data-consul-1"],
            Server
                .Writes.Where(static write =>
                    write.Method == "DELETE" && write.Path.Contains(Claims, StringComparison.Ordinal)
                )
                .Select(static write => write.Path.Split('/')[^1])
        );
        Assert.Equal("PetSetChanged", result.ErrorId);
    }

    private void SetClass(int ordinal, string storageClass) =>
        Set.Cluster.Change("default", Claims, $"data-consul-{ordinal}", claim =>
        {
            claim["spec"]!["storageClassName"] = storageClass;
            claim["status"]!["capacity"] = claim["spec"]!["resources"]!["requests"]!.DeepClone();
        });
}
