using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Access;

/// <summary>Decides by the roles that are bound to users and service accounts.</summary>
internal sealed class RoleBasedAccess(ObjectRegistry registry)
{
    public void Require(User user, RequestInfo request)
    {
        // Everybody can read the paths without objects, such as discovery.
        bool isAllowed =
            user.IsAdministrator
            || (!request.IsResource && request.Verb is "get" or "head")
            || Rules(user, request.Namespace).Any(rule => Allows(rule, request));
        if (!isAllowed)
        {
            throw Forbidden(user, request);
        }
    }

    public static void RequireAdministrator(User user, RequestInfo request)
    {
        if (!user.IsAdministrator)
        {
            throw Forbidden(user, request);
        }
    }

    private static ApiException Forbidden(User user, RequestInfo request)
    {
        if (!request.IsResource)
        {
            return new ApiException(
                403,
                "Forbidden",
                $"forbidden: User \"{user.Name}\" cannot {request.Verb} path \"{request.Path}\""
            );
        }

        string place =
            request.Namespace.Length == 0 ? "at the cluster scope" : $"in the namespace \"{request.Namespace}\"";
        string qualified = request.Group.Length == 0 ? request.Resource : $"{request.Resource}.{request.Group}";
        string subject = request.Name.Length == 0 ? qualified : $"{qualified} \"{request.Name}\"";
        string what = $"{request.Verb} resource \"{ResourceOf(request)}\" in API group \"{request.Group}\"";
        return new ApiException(
            403,
            "Forbidden",
            $"{subject} is forbidden: User \"{user.Name}\" cannot {what} {place}",
            new JsonObject
            {
                ["name"] = request.Name,
                ["group"] = request.Group,
                ["kind"] = request.Resource,
            }
        );
    }

    private static string ResourceOf(RequestInfo request) =>
        request.Subresource.Length == 0 ? request.Resource : $"{request.Resource}/{request.Subresource}";

    private static bool Allows(JsonObject rule, RequestInfo request) =>
        Has(rule, "verbs", request.Verb)
        && Has(rule, "apiGroups", request.Group)
        && Has(rule, "resources", ResourceOf(request))
        && (
            rule.At("resourceNames") is not JsonArray { Count: > 0 }
            || rule.Texts("resourceNames").Contains(request.Name)
        );

    private static bool Has(JsonObject rule, string list, string value) =>
        rule.Texts(list).Any(item => item == "*" || item == value);

    private static bool Means(JsonObject subject, User user, string namespaceName) =>
        subject.Text("kind") switch
        {
            "User" => subject.Text("name") == user.Name,
            "ServiceAccount" => User.ServiceAccount(
                subject.Text("namespace") ?? namespaceName,
                subject.Text("name") ?? string.Empty
            ) == user,
            _ => false,
        };

    private IEnumerable<JsonObject> Rules(User user, string namespaceName)
    {
        IEnumerable<StoredObject> bindings = registry.List(ResourceKinds.ClusterRoleBindings);
        if (namespaceName.Length > 0)
        {
            bindings = bindings.Concat(registry.List(ResourceKinds.RoleBindings, namespaceName));
        }

        return bindings
            .Where(binding => binding.Json.Items("subjects").Any(subject => Means(subject, user, binding.Namespace)))
            .SelectMany(binding => RoleOf(binding)?.Json.Items("rules") ?? []);
    }

    private StoredObject? RoleOf(StoredObject binding)
    {
        string name = binding.Json.Text("roleRef", "name") ?? string.Empty;
        return binding.Json.Text("roleRef", "kind") == "Role"
            ? registry.Find(ResourceKinds.Roles, binding.Namespace, name)
            : registry.Find(ResourceKinds.ClusterRoles, string.Empty, name);
    }
}
