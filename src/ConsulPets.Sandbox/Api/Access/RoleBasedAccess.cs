using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Access;

/// <summary>Authorizes requests by the roles that are bound to users and service accounts.</summary>
internal sealed class RoleBasedAccess(ObjectRegistry registry)
{
    public void Authorize(User user, RequestInfo request)
    {
        // Everybody can read the paths without objects, such as discovery.
        bool isPublicRead = !request.IsResource && request.Verb is "get" or "head";
        if (user.IsAdministrator || isPublicRead)
        {
            return;
        }

        if (!GetRules(user, request.Namespace).Any(rule => Allows(rule, request)))
        {
            throw CreateForbiddenError(user, request);
        }
    }

    public static void RequireAdministrator(User user, RequestInfo request)
    {
        if (!user.IsAdministrator)
        {
            throw CreateForbiddenError(user, request);
        }
    }

    private static ApiException CreateForbiddenError(User user, RequestInfo request)
    {
        if (!request.IsResource)
        {
            return new ApiException(
                403,
                "Forbidden",
                $"forbidden: User \"{user.Name}\" cannot {request.Verb} path \"{request.Path}\""
            );
        }

        string scope =
            request.Namespace.Length == 0 ? "at the cluster scope" : $"in the namespace \"{request.Namespace}\"";
        string qualifiedResource = request.Group.Length == 0 ? request.Resource : $"{request.Resource}.{request.Group}";
        string subject = request.Name.Length == 0 ? qualifiedResource : $"{qualifiedResource} \"{request.Name}\"";
        string action = $"{request.Verb} resource \"{FormatResource(request)}\" in API group \"{request.Group}\"";
        return new ApiException(
            403,
            "Forbidden",
            $"{subject} is forbidden: User \"{user.Name}\" cannot {action} {scope}",
            new JsonObject
            {
                ["name"] = request.Name,
                ["group"] = request.Group,
                ["kind"] = request.Resource,
            }
        );
    }

    private static string FormatResource(RequestInfo request) =>
        request.Subresource.Length == 0 ? request.Resource : $"{request.Resource}/{request.Subresource}";

    private static bool Allows(JsonObject rule, RequestInfo request) =>
        HasValueOrWildcard(rule, "verbs", request.Verb)
        && HasValueOrWildcard(rule, "apiGroups", request.Group)
        && HasValueOrWildcard(rule, "resources", FormatResource(request))
        && AllowsName(rule, request.Name);

    private static bool AllowsName(JsonObject rule, string name)
    {
        bool restrictsNames = rule.GetNode("resourceNames") is JsonArray { Count: > 0 };
        return !restrictsNames || rule.GetStrings("resourceNames").Contains(name);
    }

    private static bool HasValueOrWildcard(JsonObject rule, string listName, string value) =>
        rule.GetStrings(listName).Any(item => item == "*" || item == value);

    private static bool MatchesUser(JsonObject subject, User user, string namespaceName) =>
        subject.GetString("kind") switch
        {
            "User" => subject.GetString("name") == user.Name,
            "ServiceAccount" => User.ServiceAccount(
                subject.GetString("namespace") ?? namespaceName,
                subject.GetString("name") ?? string.Empty
            ) == user,
            _ => false,
        };

    private IEnumerable<JsonObject> GetRules(User user, string namespaceName)
    {
        IEnumerable<StoredObject> bindings = registry.List(ResourceKinds.ClusterRoleBindings);
        if (namespaceName.Length > 0)
        {
            bindings = bindings.Concat(registry.List(ResourceKinds.RoleBindings, namespaceName));
        }

        return bindings
            .Where(binding =>
                binding.Json.GetObjects("subjects").Any(subject => MatchesUser(subject, user, binding.Namespace))
            )
            .SelectMany(binding => FindRole(binding)?.Json.GetObjects("rules") ?? []);
    }

    private StoredObject? FindRole(StoredObject binding)
    {
        string name = binding.Json.GetString("roleRef", "name") ?? string.Empty;
        return binding.Json.GetString("roleRef", "kind") == "Role"
            ? registry.Find(ResourceKinds.Roles, binding.Namespace, name)
            : registry.Find(ResourceKinds.ClusterRoles, string.Empty, name);
    }
}
