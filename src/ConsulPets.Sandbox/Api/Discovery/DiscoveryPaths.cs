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
    private static readonly ResourceKind[] Usual =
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
        ResourceKinds.All.Concat(registry.List(ResourceKinds.Definitions).Select(ResourceKinds.Defined));

    public Task AnswerAsync(HttpContext context, RequestInfo request)
    {
        if (request.Verb is not ("get" or "head"))
        {
            throw ApiException.MethodNotAllowed();
        }

        string[] parts = request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return parts switch
        {
            ["healthz" or "livez" or "readyz"] => Answers.SendTextAsync(context, "ok"),

            // kubectl apply fails without this document, and accepts an empty one: without a schema, it checks nothing.
            ["openapi", "v2"] => Answers.SendAsync(
                context,
                200,
                default,
                "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
            ),
            _ => Answers.SendAsync(context, 200, Document(parts) ?? throw ApiException.UnknownResource()),
        };
    }

    private JsonObject? Document(string[] parts) =>
        parts switch
        {
            ["version"] => Version(),
            ["api"] => new JsonObject { ["kind"] = "APIVersions", ["versions"] = new JsonArray("v1") },
            ["api", var version] => Resources(string.Empty, version),
            ["apis"] => new JsonObject
            {
                ["kind"] = "APIGroupList",
                ["apiVersion"] = "v1",
                ["groups"] = new JsonArray([.. Kinds.Select(static kind => kind.Group).Distinct().Select(Group)]),
            },
            ["apis", var group] => Group(group),
            ["apis", var group, var version] => Resources(group, version),
            _ => null,
        };

    private static JsonObject Version() =>
        new()
        {
            ["major"] = "1",
            ["minor"] = "31",
            ["gitVersion"] = "v1.31.0+consulpets.sandbox",
            ["platform"] =
                OperatingSystem.IsWindows() ? "windows"
                : OperatingSystem.IsMacOS() ? "darwin"
                : "linux",
        };

    // Null for the core group, which is not in the list of groups.
    private JsonObject? Group(string group)
    {
        JsonObject[] versions =
        [
            .. Kinds
                .Where(kind => kind.Group == group && group.Length > 0)
                .SelectMany(static kind => kind.Versions)
                .Distinct()
                .Select(version => new JsonObject { ["groupVersion"] = $"{group}/{version}", ["version"] = version }),
        ];
        return versions.Length == 0
            ? null
            : new JsonObject
            {
                ["kind"] = "APIGroup",
                ["apiVersion"] = "v1",
                ["name"] = group,
                ["versions"] = new JsonArray([.. versions]),
                ["preferredVersion"] = versions[0].DeepClone(),
            };
    }

    private JsonObject? Resources(string group, string version)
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
                .. kinds.Select(Resource),
                .. Subresources.Where(item => kinds.Contains(item.Parent)).Select(Subresource),
            ]),
        };
    }

    private static JsonObject Resource(ResourceKind kind) =>
        new()
        {
            ["name"] = kind.Plural,
            ["singularName"] = kind.Singular,
            ["namespaced"] = kind.IsNamespaced,
            ["kind"] = kind.Kind,
            ["verbs"] = Texts(Verbs),
            ["shortNames"] = Texts(kind.ShortNames),
            ["categories"] = Texts(Usual.Contains(kind) ? ["all"] : []),
        };

    private static JsonObject Subresource((ResourceKind Parent, string Name, string Group, string Kind) item) =>
        new()
        {
            ["name"] = $"{item.Parent.Plural}/{item.Name}",
            ["singularName"] = string.Empty,
            ["namespaced"] = true,
            ["group"] = item.Group,
            ["version"] = "v1",
            ["kind"] = item.Kind,
            ["verbs"] = Texts(["create", "get", "patch", "update"]),
        };

    private static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(static text => (JsonNode)text)];
}
