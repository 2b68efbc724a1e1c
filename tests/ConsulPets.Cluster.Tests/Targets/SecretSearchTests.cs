namespace ConsulPets.Cluster.Tests;

public sealed class SecretSearchTests
{
    private const string Value = "5d2f0c5e-8f0f-4b61-9b0e-7a1f0a6a1c11";

    [SandboxTheory]
    [InlineData("stored")]
    [InlineData("printed")]
    [InlineData("written")]
    [InlineData("nowhere")]
    public void Secret_outside_a_Secret_is_found(string where)
    {
        var ns = new TestNamespace(ClusterKind.Sandbox, "search");
        using Shell shell = ns.Shell();
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: Secret
            metadata: { name: consul-token }
            type: Opaque
            stringData: { token: {{Value}} }
            """
        );
        switch (where)
        {
            case "stored":
                ns.Api.Create(
                    $$"""
                    apiVersion: v1
                    kind: ConfigMap
                    metadata: { name: settings }
                    data: { config: 'token = {{Value}}' }
                    """
                );
                break;
            case "printed":
                Assert.Equal("PetSetNotFound", shell.Run($"Get-ConsulPetSet {Value} @kube").ErrorId);
                break;
            case "written":
                File.WriteAllText(
                    Path.Combine(ns.Folder, "report"),
                    Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Value))
                );
                break;
        }

        Exception? found = Record.Exception(ns.Dispose);
        Assert.Equal(where != "nowhere", found is Xunit.Sdk.EmptyException);
    }
}
