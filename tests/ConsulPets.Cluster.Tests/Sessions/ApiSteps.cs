namespace ConsulPets.Cluster.Tests;

/// <summary>Uses Invoke-ConsulApi on the only set of a namespace, which must have ACLs.</summary>
public static class ApiSteps
{
    public static void AssertApiWorks(this Shell shell)
    {
        shell.Set("name", $"web-{Guid.NewGuid():n}");
        AssertKeys(shell);

        shell.Set(
            "id",
            shell.Api(
                "connect/intentions -Method Post -Body @{ SourceName = $name; "
                    + "DestinationName = 'db'; Action = 'allow' }",
                ".ID"
            )
        );
        Assert.Equal("allow", shell.Api("connect/intentions/$id", ".Action"));

        shell.Ok(
            "$global:created = Invoke-ConsulApi acl/token @kube -Method Put -Body @{ ServiceIdentities = "
                + "@(@{ ServiceName = $name }) }"
        );
        shell.Ok("$created.Description = 'changed'; $global:id = $created.AccessorID");
        shell.Api("acl/token/$id -Method Put -Body $created");
        Assert.Equal("changed", shell.Api("acl/token/$id", ".Description"));
        Assert.Equal(
            "ConsulPermissionDenied",
            shell.Error("kv/a -Method Put -Token ([Net.NetworkCredential]::new('', $created.SecretID).SecurePassword)")
        );
        Assert.Equal("True", shell.Api("acl/token/$id -Method Delete"));
        Assert.Matches("ConsulNotFound|ConsulPermissionDenied", shell.Error("acl/token/$id"));
    }

    private static void AssertKeys(Shell shell)
    {
        Assert.Equal("ConsulNotFound", shell.Error("kv/api/a"));
        Assert.Equal("404", shell.Api("kv/api/a -FullResponse", ".StatusCode"));
        Assert.Equal("True", shell.Api("'/v1/kv/api/ä #%3F?flags=18446744073709551615' -Method Put -Body @{ a = 1 }"));
        Assert.Equal("api/ä #?", shell.Api("kv/api/?keys"));
        Assert.Equal("18446744073709551615", shell.Api("kv/api/?recurse", ".Flags"));
        Assert.Equal("""{"a":1}""", shell.Api("'kv/api/ä #%3F?raw'"));

        const string Create =
            "txn -Method Put -Body @(@{ KV = @{ Verb = 'cas'; Key = 'api/a'; Index = 0; Value = [byte[]](255, 0) } })";
        string index = shell.Api(Create, ".Results.KV.ModifyIndex");
        Assert.Equal("255 0", shell.Api("kv/api/a?raw"));
        Assert.Equal("ConsulConflict", shell.Error(Create));
        Assert.Equal("0", shell.Api($"{Create} -FullResponse", ".Content.Errors.OpIndex"));
        Assert.Equal(index, shell.Api($"'kv/api/a?index={index}&wait=100ms' -FullResponse", ".Index"));
        Assert.Equal("True", shell.Api("kv/api/?recurse -Method Delete"));
    }

    private static string Api(this Shell shell, string arguments, string property = "") =>
        shell.One($"[string](Invoke-ConsulApi {arguments} @kube){property}").ToString();

    private static string? Error(this Shell shell, string arguments) =>
        shell.Run($"Invoke-ConsulApi {arguments} @kube").ErrorId;
}
