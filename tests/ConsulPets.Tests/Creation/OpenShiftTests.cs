namespace ConsulPets.Tests.Creation;

public sealed class OpenShiftTests : FakeShellTest
{
    private const string Range = """ "annotations": { "openshift.io/sa.scc.uid-range": "1000680000/10000" } """;

    private readonly Dictionary<string, string> namespaces = [];

    [Theory]
    [InlineData("default", Range, true)]
    [InlineData("system", Range + """, "labels": { "openshift.io/run-level": "1" }""", true)]
    [InlineData("shop", Range, false)]
    public void Set_has_its_fixed_user_unless_OpenShift_assigns_one(string namespaceName, string metadata, bool isFixed)
    {
        AddNamespace(namespaceName, metadata);
        Shell.Ok($"New-ConsulPetSet pets @kube -Namespace {namespaceName}");
        Assert.Equal(isFixed, HasUser(namespaceName));
    }

    [Theory]
    [InlineData("shop", "plain")]
    [InlineData("plain", "shop")]
    public void Export_moves_between_OpenShift_and_other_clusters(string from, string to)
    {
        Server.On(
            "GET",
            "/apis/policy/v1",
            200,
            """{"resources":[{"name":"poddisruptionbudgets","kind":"PodDisruptionBudget","namespaced":true}]}"""
        );
        AddNamespace("shop", Range);
        AddNamespace("plain", """ "labels": {} """);
        Shell.Ok(
            $"$null = New-ConsulPetSet pets @kube -Namespace {from}; "
                + $"New-ConsulPetSet @kube -Namespace {to} -Manifest (Export-ConsulPetSet {from}/pets @kube)"
        );
        Assert.Equal(to == "plain", HasUser(to));
    }

    private void AddNamespace(string name, string metadata)
    {
        namespaces[$"metadata.name={name}"] =
            $$"""{ "items": [{ "metadata": { "name": "{{name}}", {{metadata}} } }] }""";
        Server.On("GET", "/api/v1/namespaces", call =>
            call.AnswerAsync(200, namespaces[call.Parameter("fieldSelector")!])
        );
    }

    private bool HasUser(string namespaceName) =>
        Set.Cluster.Find(namespaceName, "statefulsets", "pets")!["spec"]!["template"]!["spec"]!["securityContext"]![
            "runAsUser"
        ]
            is not null;
}
