using System.Text.RegularExpressions;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ConsulPets.Sandbox.Api;

/// <summary>
/// What a request asks for, as access rules and faults see it. The verb is that of the API, such as <c>list</c>, or the
/// HTTP method in lowercase for a path without a resource. <c>Path</c> and <see cref="ProxyPath"/>, which follows
/// <c>proxy</c>, are percent-encoded as they were sent.
/// </summary>
internal sealed partial record RequestInfo(
    string Verb,
    string Path,
    string Group = "",
    string Version = "",
    string Resource = "",
    string Namespace = "",
    string Name = "",
    string Subresource = "",
    string ProxyPath = ""
)
{
    public bool IsResource => Resource.Length > 0;

    /// <summary>The kind, or null if it is not served in this version.</summary>
    public ResourceKind? Kind =>
        ResourceKinds.Find(Group, Resource) is { } kind && kind.Versions.Contains(Version) ? kind : null;

    public static RequestInfo Read(HttpRequest request)
    {
        string path = GetRawPath(request);
        Match match = ResourcePathPattern().Match(path);
        if (!match.Success)
        {
            return new RequestInfo(request.Method.ToLowerInvariant(), path);
        }

        string resource = DecodeGroup(match, "resource");
        string name = DecodeGroup(match, "name");
        string subresource = DecodeGroup(match, "subresource");
        return new RequestInfo(
            GetVerb(request, isCollection: name.Length == 0, hasNoSubresource: subresource.Length == 0),
            path,
            DecodeGroup(match, "group"),
            DecodeGroup(match, "version"),
            resource,
            resource == "namespaces" ? name : DecodeGroup(match, "namespace"),
            name,
            subresource,
            match.Groups["rest"].Value
        );
    }

    private static string GetVerb(HttpRequest request, bool isCollection, bool hasNoSubresource) =>
        request.Method switch
        {
            "GET" or "HEAD" when hasNoSubresource && request.Query.IsFlagSet("watch") => "watch",
            "GET" or "HEAD" => isCollection ? "list" : "get",
            "POST" => "create",
            "PUT" => "update",
            "PATCH" => "patch",
            "DELETE" => isCollection ? "deletecollection" : "delete",
            _ => request.Method.ToLowerInvariant(),
        };

    // The decoded path would hide which slashes separate its parts.
    private static string GetRawPath(HttpRequest request)
    {
        string target = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        return target.Split('?', 2)[0];
    }

    private static string DecodeGroup(Match match, string name) => Uri.UnescapeDataString(match.Groups[name].Value);

    [GeneratedRegex(
        "^/(?:api/(?<version>[^/]+)|apis/(?<group>[^/]+)/(?<version>[^/]+))"
            + "(?:/namespaces/(?<namespace>[^/]+)(?=/[^/]))?"
            + "/(?<resource>[^/]+)(?:/(?<name>[^/]+)(?:/(?<subresource>[^/]+)(?<rest>/.*)?)?)?/?$",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ResourcePathPattern();
}
