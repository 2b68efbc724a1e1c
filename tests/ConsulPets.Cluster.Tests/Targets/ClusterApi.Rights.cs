using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

public sealed partial class ClusterApi
{
    /// <summary>
    /// Waits until the first rule of a bound role applies. Kubernetes authorizes requests from a cache, which receives
    /// a new binding later.
    /// </summary>
    private void WaitForBinding(JsonObject binding)
    {
        // The sandbox has no such cache, and does not serve access reviews.
        const int NotServed = 404;
        JsonNode role = binding["roleRef"]!;
        JsonNode account = binding["subjects"]![0]!;
        JsonElement rule = Get(ResourceOf(role.AsObject()), $"{role["name"]}").GetProperty("rules")[0];
        string review = JsonSerializer.Serialize(
            new
            {
                spec = new
                {
                    user = $"system:serviceaccount:{account["namespace"]}:{account["name"]}",
                    resourceAttributes = new
                    {
                        @namespace = ResourceOf(binding) == "rolebindings" ? namespaceName : null,
                        group = rule.GetProperty("apiGroups")[0],
                        resource = rule.GetProperty("resources")[0],
                        verb = rule.GetProperty("verbs")[0],
                    },
                },
            }
        );

        Wait.Until(IsAllowed, $"the binding {binding["metadata"]!["name"]} has no effect");

        bool IsAllowed()
        {
            (int code, string text) = SendUnchecked(
                HttpMethod.Post,
                "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                review,
                "application/json"
            );
            return code == NotServed || (bool)JsonNode.Parse(text)!["status"]!["allowed"]!;
        }
    }
}
