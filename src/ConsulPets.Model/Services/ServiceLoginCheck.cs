using ConsulPets.Diagnostics;
using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>Answers whether the Pods get a token, and whether that token is for this service.</summary>
internal static class ServiceLoginCheck
{
    public static CheckVerdict Run(ServiceView view)
    {
        if (view.AreAclsOff)
        {
            return CheckVerdict.Skipped("ACLs are off.");
        }

        CheckVerdict?[] faults =
        [
            .. view.RequirePods().Where(static pod => !pod.IsTerminating).Select(pod => CheckPod(view, pod)),
            CheckDenials(view),
        ];
        if (ServiceChecks.FindMostSevere(faults) is { } fault)
        {
            return fault;
        }

        int count = view.RequirePods().Count(pod => GetTokens(view, pod).Any());
        return count > 0
            ? CheckVerdict.Passed($"Consul has a token for {Phrases.Count(count, "Pod")}.")
            : CheckVerdict.Skipped(
                "No Pod has a token from a login, and the servers' logs show no denied request. "
                    + "ACLs can also hide keys and services from a list, which Consul does not log."
            );
    }

    private static IEnumerable<LoginToken> GetTokens(ServiceView view, ServicePod pod) =>
        (view.RequireTokens() ?? []).Where(token => pod.Mesh is not null && pod.Mesh.CanHold(token));

    private static CheckVerdict? CheckPod(ServiceView view, ServicePod pod) =>
        pod.Mesh is null ? CheckPodOutsideMesh(view, pod) : CheckMeshPod(view, pod, pod.Mesh);

    private static CheckVerdict? CheckPodOutsideMesh(ServiceView view, ServicePod pod)
    {
        if (
            view.IsSynced
            || !view.RequireUnregisteredPods().Contains(pod)
            || view.RequireLoginMethods() is not { Names.Count: > 0 } methods
        )
        {
            return null;
        }

        // A Pod that works can have a token from a Secret, or from another kind of auth method.
        Denial? denial = view.RequireDenials()
            .FirstOrDefault(denial => denial.IsLogin && denial.Sender is not null && denial.Sender == pod.Address);
        bool canLackRule = denial is null ? pod is { HasLoginCommand: true, IsReady: false } : !denial.IsTokenUnknown;
        return canLackRule ? CheckBindingRules(view, pod, methods.Names) : null;
    }

    private static CheckVerdict? CheckMeshPod(ServiceView view, ServicePod pod, MeshPod mesh)
    {
        if (pod.IsInjected && mesh.AuthMethod is null && view.GetComplaints(pod.State).Any(AsksForToken))
        {
            return CheckVerdict.Failed(
                $"Consul asks the Pod {pod} for a token, but the injector has given it no auth method to log in with. "
                    + "Create one with a binding rule, and name it in 'connectInject.overrideAuthMethodName'. "
                    + "Then replace the Pod.",
                view.SuggestFacts(pod),
                $"{pod}"
            );
        }

        var podView = new MeshView(view.Set.ObservedAt, view.Set.Consul!.Datacenter)
        {
            Pods = [mesh],
            Tokens = view.RequireTokens(),
        };
        if (!podView.LogsInHere(mesh) || podView.Tokens is null)
        {
            return null;
        }

        // A Pod that is ready has logged in, and its token is in the namespace of its service.
        bool canHaveUnreadToken = pod.IsInOtherConsulNamespace || (view.CanBeInOtherNamespace && pod.IsReady);
        if (canHaveUnreadToken && !GetTokens(view, pod).Any())
        {
            return ServiceChecks.DescribeOtherNamespace($"The token of {pod}");
        }

        if (view.RequireLoginMethods() is { } methods && methods.BrokenNames.Contains(mesh.AuthMethod))
        {
            string detail =
                $"Pods cannot log in, because the auth method '{mesh.AuthMethod}' is missing or from "
                + "another installation.";
            return CheckVerdict.Failed(detail, view.SuggestMeshTest(), $"{pod}");
        }

        TokenGrants?[] grants = [.. GetTokens(view, pod).Select(token => view.RequireGrants(token.AccessorId))];
        if (grants.Length > 0)
        {
            bool isForOtherService = grants.All(grant =>
                grant is { PoliciesAndRoles: [], Services: [_, ..] }
                && !grant.Services.Contains(view.Name, StringComparer.OrdinalIgnoreCase)
            );
            return isForOtherService && view.NeedsServiceIdentity
                ? DescribeWrongIdentity(view, pod, grants[0]!.Services[0])
                : null;
        }

        if (CheckBindingRules(view, pod, [mesh.AuthMethod!]) is { } bindingFault)
        {
            return bindingFault;
        }

        MeshView viewWithInjectors = podView with { Pods = [mesh, .. view.RequireInjectors() ?? []] };
        MeshFaults faults = MeshFaults.Evaluate(podView) with { View = viewWithInjectors };
        return CheckLostToken(pod, faults);
    }

    private static bool AsksForToken(Complaint complaint) =>
        complaint.Line.Text.Contains("ACL token must be provided", StringComparison.Ordinal)
        || Denial.Parse(complaint.Line.Text, complaint.Line.Time) is { IsAnonymous: true };

    private static CheckVerdict? CheckLostToken(ServicePod pod, MeshFaults faults)
    {
        if (faults.PodsWithoutToken.Count == 0)
        {
            return null;
        }

        Suggestion? restart = MeshRemedy
            .GetRestartCommands(faults, withInjector: false)
            .Select(static command => new Suggestion.Configure(command))
            .FirstOrDefault();
        return CheckVerdict.Failed(
            $"The token of {pod} is gone, for example after a restore, so its proxy gets no updates. "
                + "A proxy logs in only once, so replace the Pod.",
            restart,
            $"{pod}"
        );
    }

    private static CheckVerdict? CheckBindingRules(ServiceView view, ServicePod pod, IReadOnlyList<string> methods)
    {
        // A Pod with several services logs in with a ServiceAccount for each.
        if (view.RequireLoginMethods() is not { } loginMethods || pod.ConsulNames.Count > 1)
        {
            return null;
        }

        BindingRule[] rules = [.. loginMethods.Rules.Where(rule => methods.Contains(rule.Method))];
        BindingRule[] matchingRules = [.. rules.Where(rule => rule.Matches(pod) is true or null)];
        if (matchingRules.Length == 0)
        {
            string[] selectors = [.. rules.Select(static rule => rule.Selector)];
            string remedy =
                rules.Length == 0
                    ? "Create a binding rule."
                    : $"The rules select: {Phrases.List(selectors)}. "
                        + "Give the Pod its own ServiceAccount that matches.";
            return CheckVerdict.Failed(
                $"The Pod {pod} cannot log in, because no binding rule of '{Phrases.List(methods)}' matches its "
                    + $"ServiceAccount '{pod.ServiceAccount}'. {remedy}",
                view.SuggestApiCall("acl/binding-rules"),
                $"{pod}"
            );
        }

        bool isForOtherService = matchingRules.All(rule =>
            rule.Type == "service" && !view.Name.Equals(rule.ResolveName(pod), StringComparison.OrdinalIgnoreCase)
        );
        return isForOtherService && view.NeedsServiceIdentity && pod is { IsInjected: true, IsReady: false }
            ? DescribeWrongIdentity(view, pod, matchingRules[0].ResolveName(pod))
            : null;
    }

    private static CheckVerdict DescribeWrongIdentity(ServiceView view, ServicePod pod, string identity) =>
        CheckVerdict.Failed(
            $"The Pod {pod} logs in with the ServiceAccount '{pod.ServiceAccount}', so its token is for the service "
                + $"'{identity}', not for '{view.Name}'. Give the ServiceAccount and the service the same name.",
            view.SuggestApiCall("acl/binding-rules"),
            $"{pod}"
        );

    private static CheckVerdict? CheckDenials(ServiceView view)
    {
        if (view.RequireRelevantDenial() is not ({ } denial, bool isCause))
        {
            return null;
        }

        string request = denial switch
        {
            { Permission: { } permission, Resource: { } resource } => $"'{permission}' on '{resource}'",
            { Permission: { } permission } => $"'{permission}'",
            { Path: { } path } => $"a request for '{path}'",
            _ => "a request",
        };
        string[] pods =
        [
            .. view.RequirePods()
                .Where(pod => pod.Address is not null && pod.Address == denial.Sender)
                .Select(static pod => $"{pod}"),
        ];
        string? senderName = pods.FirstOrDefault() ?? denial.Sender;
        string? sender = senderName is null ? null : $" from {senderName}";
        string time = FormattableString.Invariant($"{denial.Time.UtcDateTime:HH:mm} UTC");
        string detail = $"Consul denied {request}{sender} at {time}. {Explain(view, denial)}";
        return CheckVerdict.Fault(fails: isCause, detail, null, pods);
    }

    private static string Explain(ServiceView view, Denial denial)
    {
        bool needsIdentity =
            denial is { Permission: "service:write" } or { Permission: null, Path: "agent/service/register" };
        string remedy = needsIdentity
            ? $"Give the application its own token with the service identity '{denial.Resource ?? view.Name}'."
            : "Give the application a token whose policy allows this request.";
        string token = $"The token with the accessor ID {denial.Accessor}";
        TokenGrants? grants = view.RequireGrants(denial.Accessor ?? string.Empty);
        return (denial, grants) switch
        {
            ({ IsLogin: true, IsTokenUnknown: true }, _) => "The login names an auth method that does not exist.",
            ({ IsLogin: true }, _) => "Check the binding rules of the auth method.",
            ({ IsTokenUnknown: true }, _) =>
                $"The token was deleted, has expired, or is from another installation. {remedy}",
            ({ IsAgentSync: true }, _) => $"The agent has the service, but cannot write it to the catalog. {remedy}",
            ({ IsAnonymous: true }, _) => $"The request had no token. {remedy}",
            (_, { Nodes: [var node, ..], Services: [] }) => $"{token} belongs to the agent '{node}'. {remedy}",
            (_, { Services: [var otherService, ..] }) => $"{token} is for the service '{otherService}'. {remedy}",
            (_, { PoliciesAndRoles: [_, ..] policiesAndRoles }) =>
                $"{token} has only these policies and roles: {Phrases.List(policiesAndRoles)}. {remedy}",
            ({ Accessor: not null }, _) => $"{token} lacks this permission. {remedy}",
            _ => remedy,
        };
    }
}
