using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Errors that need an unusual state of the cluster.</summary>
public sealed class RareErrorTests : Operations.RevisionsTest
{
    [Fact]
    public void Failed_request_for_the_Raft_configuration_is_reported()
    {
        Server.FailNext(int.MaxValue, "GET", ".*/operator/raft/configuration", 500, "internal error");
        Assert.Equal("RaftPeersUnavailable", Shell.Run("Get-ConsulRaftPeer -PetSet consul @kube").ErrorId);
    }

    [Fact]
    public void Rollback_is_refused_if_its_configuration_was_deleted()
    {
        AddRevision(OldImage, Settings.Replace("info", "debug", StringComparison.Ordinal), AllServers);
        Set.Cluster.Remove("default", "configmaps", "consul-server-00000001");
        Refused("Undo-ConsulPetSet consul", "ServerConfigNotFound");
    }

    [Fact]
    public void Certificate_is_not_replaced_without_its_Secret() =>
        Refused("Update-ConsulServerCertificate consul", "CertificateNotManaged");

    [Fact]
    public void Export_of_two_namespaces_is_refused()
    {
        JsonObject other = Set.Workload;
        other["metadata"]!["namespace"] = "other";
        other["metadata"]!["uid"] = "another";
        Set.Cluster.Put("statefulsets", other);
        string path = Path.Combine(Server.Folder, "both.yaml");
        Assert.Equal(
            "ExportNeedsOneNamespace",
            Shell
                .Run("'default/consul', 'other/consul' | Export-ConsulPetSet -Path $path @kube", ("path", path))
                .ErrorId
        );
    }

    [Fact]
    public void Operation_ends_if_the_set_was_created_again()
    {
        JsonObject other = Set.Workload;
        other["metadata"]!["uid"] = "another";
        Server.On("GET", ".*/statefulsets/consul", 200, other.ToJsonString());
        Refused("Restart-ConsulPetSet consul", "PetSetWasReplaced");
    }

    [Fact]
    public void Error_response_that_is_cut_off_is_a_lost_connection()
    {
        Server.On("GET", ".*/statefulsets(/consul)?", static async call =>
        {
            call.Context.Response.StatusCode = 400;
            call.Context.Response.ContentLength = 100;
            await call.Context.Response.Body.WriteAsync("{"u8.ToArray());
        });
        Assert.Equal("ConnectionLost", Shell.Run("Get-ConsulPetSet consul @kube").ErrorId);
    }
}
