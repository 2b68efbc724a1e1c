namespace ConsulPets.Cluster.Tests;

internal static class CustomResources
{
    private static readonly Lock DefinitionLock = new();

    /// <summary>
    /// Defines a kind without a schema, unless the cluster has it. It stays, because other scenarios can use it.
    /// </summary>
    public static void Define(Kubectl kubectl, string group, string version, string kind)
    {
        string plural = Plural(kind);
        lock (DefinitionLock)
        {
            if (kubectl.Run($"get crd {plural}.{group} --ignore-not-found -o name").Length > 0)
            {
                return;
            }

            kubectl.Run("create -f -", CreateDefinition(group, version, kind));
            kubectl.Run($"wait crd {plural}.{group} --for=condition=Established --timeout 5m");
        }
    }

    public static string CreateDefinition(string group, string version, string kind) =>
        $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: {{Plural(kind)}}.{{group}} }
            spec:
              group: {{group}}
              scope: Namespaced
              names: { kind: {{kind}}, plural: {{Plural(kind)}} }
              versions:
              - name: {{version}}
                served: true
                storage: true
                schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
            """;

    private static string Plural(string kind) => $"{kind.ToLowerInvariant()}s";
}
