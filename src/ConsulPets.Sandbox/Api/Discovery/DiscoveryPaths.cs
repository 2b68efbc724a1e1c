using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Api.Discovery;

/// <summary>Answers the paths without objects: which kinds are served, the version, and health.</summary>
internal sealed class DiscoveryPaths(ObjectRegistry registry)
{
    private static readonly string[] Verbs = ["create", "delete", "get", "list", "patch", "update", "watch"];

    // The kinds that "kubectl get all" shows.
    private static readonly ResourceKind[] KindsInCategoryAll =
    [
        ResourceKinds.Pods,
        ResourceKinds.Services,
        ResourceKinds.StatefulSets,
        ResourceKinds.DaemonSets,
    ];

    // kubectl looks these up before it uses them.
    private static readonly (ResourceKind Parent, string Name, string Group, string Kind)[] Subresources =
    [
        (ResourceKinds.Pods, "eviction", "policy", "Eviction"),
        (ResourceKinds.StatefulSets, "scale", "autoscaling", "Scale"),
    ];

    private IEnumerable<ResourceKind> Kinds =>
        ResourceKinds.All.Concat(
            registry.List(ResourceKinds.CustomResourceDefinitions).Select(ResourceKinds.FromDefinition)
        );

    public Task AnswerAsync(HttpContext context, RequestInfo request)
    {
        if (request.Verb is not ("get" or "head"))
        {
            throw ApiException.MethodNotAllowed();
        }

        string[] parts = request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return parts switch
        {
            ["healthz" or "livez" or "readyz"] => Responses.SendTextAsync(context, "ok"),

            // kubectl apply fails without this document, and accepts an empty one: without a schema, it checks nothing.
            ["openapi", "v2"] => Responses.SendAsync(
                context,
                200,
                default,
                "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
            ),
            _ => Responses.SendAsync(context, 200, FindDocument(parts) ?? throw ApiException.UnknownResource()),
        };
    }

    private JsonObject? FindDocument(string[] parts) =>
        parts switch
        {
            ["version"] => DescribeVersion(),
            ["api"] => new JsonObject { ["kind"] = "APIVersions", ["versions"] = new JsonArray("v1") },
            ["api", var version] => DescribeResources(string.Empty, version),
            ["apis"] => new JsonObject
            {
                ["kind"] = "APIGroupList",
                ["apiVersion"] = "v1",
                ["groups"] = new JsonArray([
                    .. Kinds.Select(static kind => kind.Group).Distinct().Select(DescribeGroup).OfType<JsonObject>(),
                ]),
            },
            ["apis", var group] => DescribeGroup(group),
            ["apis", var group, var version] => DescribeResources(group, version),
            _ => null,
        };

    private static JsonObject DescribeVersion() =>
        new()
        {
            ["major"] = "1",
            ["minor"] = "31",
            ["gitVersion"] = "v1.31.0+consulpets.sandbox",
            ["platform"] = GetPlatform(),
        };

    private static string GetPlatform()
    {
        if (OperatingSystem.IsWindows())
        {
            return "windows";
        }

        return OperatingSystem.IsMacOS() ? "darwin" : "linux";
    }

    // Null for the core group, which is not in the list of groups.
    private JsonObject? DescribeGroup(string group)
    {
        JsonObject[] versions =
        [
            .. Kinds
                .Where(kind => kind.Group == group && group.Length > 0)
                .SelectMany(static kind => kind.Versions)
                .Distinct()
                .Select(version => new JsonObject { ["groupVersion"] = $"{group}/{version}", ["version"] = version }),
        ];
        if (versions.Length == 0)
        {
            return null;
        }

        return new JsonObject
        {
            ["kind"] = "APIGroup",
            ["apiVersion"] = "v1",
            ["name"] = group,
            ["versions"] = new JsonArray([.. versions]),
            ["preferredVersion"] = versions[0].DeepClone(),
        };
    }

    private JsonObject? DescribeResources(string group, string version)
    {
        ResourceKind[] kinds = [.. Kinds.Where(kind => kind.Group == group && kind.Versions.Contains(version))];
        if (kinds.Length == 0)
        {
            return null;
        }

        return new JsonObject
        {
            ["kind"] = "APIResourceList",
            ["apiVersion"] = "v1",
            ["groupVersion"] = kinds[0].ApiVersion(version),
            ["resources"] = new JsonArray([
                .. kinds.Select(DescribeResource),
                .. Subresources.Where(subresource => kinds.Contains(subresource.Parent)).Select(DescribeSubresource),
            ]),
        };
    }

    private static JsonObject DescribeResource(ResourceKind kind) =>
        new()
        {
            ["name"] = kind.Plural,
            ["singularName"] = kind.Singular,
            ["namespaced"] = kind.IsNamespaced,
            ["kind"] = kind.Kind,
            ["verbs"] = ToJsonArray(Verbs),
            ["shortNames"] = ToJsonArray(kind.ShortNames),
            ["categories"] = ToJsonArray(KindsInCategoryAll.Contains(kind) ? ["all"] : []),
        };

    private static JsonObject DescribeSubresource(
        (ResourceKind Parent, string Name, string Group, string Kind) subresource
    ) =>
        new()
        {
            ["name"] = $"{subresource.Parent.Plural}/{subresource.Name}",
            ["singularName"] = string.Empty,
            ["namespaced"] = true,
            ["group"] = subresource.Group,
            ["version"] = "v1",
            ["kind"] = subresource.Kind,
            ["verbs"] = ToJsonArray(["create", "get", "patch", "update"]),
        };

    private static JsonArray ToJsonArray(IEnumerable<string> texts) => [.. texts.Select(static text => (JsonNode)text)];
}
