using System.Text.Json.Nodes;

namespace ConsulPets;

/// <summary>
/// The requests of consul-k8s, which cannot run in tests. The fields are those of its endpoints controller in the
/// releases 1.0.0 and 2.0.3.
/// </summary>
internal static class ConsulK8s
{
    /// <summary>Returns the body of <c>catalog/register</c> for an instance or its sidecar.</summary>
    /// <param name="node">The Kubernetes node.</param>
    /// <param name="namespaceName">The Pod's namespace.</param>
    /// <param name="pod">The Pod's name.</param>
    /// <param name="uid">The Pod's UID for release 2.0. Null for release 1.0, which does not record it.</param>
    /// <param name="address">The Pod's address.</param>
    /// <param name="service">The name of the service.</param>
    /// <param name="isSidecar">Whether to register the proxy of the instance.</param>
    public static JsonObject Registration(
        string node,
        string namespaceName,
        string pod,
        string? uid,
        string address,
        string service,
        bool isSidecar
    )
    {
        string name = isSidecar ? $"{service}-sidecar-proxy" : service;
        string id = $"{pod}-{name}";
        var instance = new JsonObject
        {
            ["ID"] = id,
            ["Service"] = name,
            ["Port"] = isSidecar ? 20000 : 8080,
            ["Address"] = address,
            ["Meta"] = new JsonObject
            {
                ["pod-name"] = pod,
                ["k8s-service-name"] = service,
                ["k8s-namespace"] = namespaceName,
                ["managed-by"] = "consul-k8s-endpoints-controller",
                ["synthetic-node"] = "true",
            },
        };
        if (uid is not null)
        {
            instance["Meta"]!["pod-uid"] = uid;
        }

        if (isSidecar)
        {
            instance["Kind"] = "connect-proxy";
            instance["Proxy"] = new JsonObject
            {
                ["DestinationServiceName"] = service,
                ["DestinationServiceID"] = $"{pod}-{service}",
                ["LocalServiceAddress"] = "127.0.0.1",
                ["LocalServicePort"] = 8080,
            };
        }

        return new JsonObject
        {
            ["Node"] = $"{node}-virtual",
            ["Address"] = "10.0.0.1",
            ["NodeMeta"] = new JsonObject { ["synthetic-node"] = "true" },
            ["Service"] = instance,
            ["Check"] = new JsonObject
            {
                ["CheckID"] = $"{namespaceName}/{id}",
                ["Name"] = "Kubernetes Readiness Check",
                ["Type"] = "kubernetes-readiness",
                ["Status"] = "passing",
                ["ServiceID"] = id,
            },
            ["SkipNodeUpdate"] = true,
        };
    }
}
