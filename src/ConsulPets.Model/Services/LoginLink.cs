using ConsulPets.Diagnostics;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the Pods get a token, and whether that token is for this service.</summary>
internal static class LoginLink
{
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    public static CheckVerdict Run(ServiceView view)
    {
        if (view.Settings is { HasAcls: false })
        {
            return CheckVerdict.Skipped("ACLs are off.");
        }

        CheckVerdict?[] faults =
        [
            .. view.Pods.Where(static pod => !pod.IsEnding).Select(pod => OfPod(view, pod)),
            Denied(view),
        ];
        if (faults.OfType<CheckVerdict>().MinBy(static fault => fault.Result != CheckResult.Failed) is { } first)
        {
            return first;
        }

        int count = view.Pods.Count(pod => TokensOf(view, pod).Any());
        return count > 0
            ? CheckVerdict.Passed($"Consul has a token for {Phrases.Count(count, "Pod")}.")
            : CheckVerdict.Skipped("No login and no denied request was found.");
    }

    /// <summary>Returns the part of the mesh that consists of the Pods of this service.</summary>
    public static MeshView MeshOf(ServiceView view) =>
        new(view.Set.Taken, view.Set.Consul!.Datacenter)
        {
            Pods = [.. view.Pods.Where(static pod => !pod.IsEnding).Select(static pod => pod.Mesh).OfType<MeshPod>()],
        };

    public static IEnumerable<LoginToken> TokensOf(ServiceView view, ServicePod pod) =>
        (view.Logins.Tokens ?? []).Where(token => pod.Mesh?.CanHold(token) == true);

    /// <summary>
    /// Returns the newest denial that still matters. A denied registration no longer does when the instance exists.
    /// </summary>
    public static (Denial? Denial, bool IsCause) DenialOf(ServiceView view)
    {
        HashSet<string> waiting = [.. view.Unregistered.Select(static pod => pod.Address).OfType<string>()];
        HashSet<string> all =
        [
            .. view
                .Pods.Select(static pod => pod.Address)
                .Except(view.Set.Pods.Select(static pod => pod.PodIP))
                .OfType<string>(),
        ];
        Denial? cause = view.Logins.Denials.FirstOrDefault(denial =>
            (
                view.IsMissing
                && denial.IsRegistration
                && (denial.Resource == view.Name || denial.Resource == $"{view.Name}-sidecar-proxy")
            ) || (denial.Sender is { } sender && waiting.Contains(sender))
        );
        Denial? other = view.Logins.Denials.FirstOrDefault(denial =>
            denial is { IsRegistration: false, IsLogin: false, Sender: { } sender }
            && all.Contains(sender)
            && view.Set.Taken - denial.Time < Recent
        );
        return (cause ?? other, cause is not null);
    }

    private static CheckVerdict? OfPod(ServiceView view, ServicePod pod)
    {
        if (pod.Mesh is not { } mesh)
        {
            bool logsIn =
                pod.HasLoginCommand
                || view.Logins.Denials.Any(denial =>
                    denial.IsLogin && denial.Sender is not null && denial.Sender == pod.Address
                );
            CheckVerdict? fault =
                view.Logins.Methods.Count > 0 && view.Unregistered.Contains(pod)
                    ? Unbound(view, pod, view.Logins.Methods)
                    : null;
            if (fault is null || logsIn)
            {
                return fault;
            }

            // Nothing shows that the Pod logs in. That is still the best explanation for a Pod in question, unless
            // there is an injector or a denial.
            bool isLikely = view is { Asked: not null, Instances: [], Injectors: [] } && !DenialOf(view).IsCause;
            return fault with
            {
                Result = isLikely ? CheckResult.Failed : CheckResult.Warning,
                Detail = $"{fault.Detail} Ignore this if the Pod has another token.",
            };
        }

        var alone = new MeshView(view.Set.Taken, view.Set.Consul!.Datacenter)
        {
            Pods = [mesh],
            Tokens = view.Logins.Tokens,
        };
        if (!alone.LogsInHere(mesh) || alone.Tokens is null)
        {
            return null;
        }

        if (view.Logins.BrokenMethods.Contains(mesh.AuthMethod))
        {
            string detail =
                $"Pods cannot log in, because the auth method '{mesh.AuthMethod}' is missing or from "
                + "another installation.";
            return CheckVerdict.Failed(detail, view.TestMesh(), $"{pod}");
        }

        TokenGrants?[] grants =
        [
            .. TokensOf(view, pod).Select(token => view.Logins.Grants.GetValueOrDefault(token.AccessorId)),
        ];
        if (grants.Length > 0)
        {
            bool isOther = grants.All(one =>
                one is { Others: [], Services: [_, ..] }
                && !one.Services.Contains(view.Name, StringComparer.OrdinalIgnoreCase)
            );
            return isOther ? OtherIdentity(view, pod, grants[0]!.Services[0]) : null;
        }

        return Unbound(view, pod, [mesh.AuthMethod!])
            ?? Lost(pod, MeshFaults.Of(alone) with { View = alone with { Pods = [mesh, .. view.Injectors] } });
    }

    private static CheckVerdict? Lost(ServicePod pod, MeshFaults faults) =>
        faults.WithoutToken.Count == 0
            ? null
            : CheckVerdict.Failed(
                $"The token of {pod} is gone, for example after a restore, so its proxy gets no updates. "
                    + "A proxy logs in only once, so replace the Pod.",
                MeshCure
                    .Restarts(faults, withInjector: false)
                    .Select(static command => new Suggestion.Configure(command))
                    .FirstOrDefault(),
                $"{pod}"
            );

    private static CheckVerdict? Unbound(ServiceView view, ServicePod pod, IReadOnlyList<string> methods)
    {
        // A Pod with several services logs in with a ServiceAccount for each.
        if (view.Logins.Rules is null || pod.Names.Count > 1)
        {
            return null;
        }

        BindingRule[] rules = [.. view.Logins.Rules.Where(rule => methods.Contains(rule.Method))];
        BindingRule[] matching = [.. rules.Where(rule => rule.Matches(pod) != false)];
        if (matching.Length == 0)
        {
            string cure =
                rules.Length == 0
                    ? "Create a binding rule."
                    : $"The rules select: {Phrases.List([.. rules.Select(static rule => rule.Selector)])}. "
                        + "Give the Pod its own ServiceAccount that matches.";
            return CheckVerdict.Failed(
                $"The Pod {pod} cannot log in, because no binding rule of '{Phrases.List(methods)}' matches its "
                    + $"ServiceAccount '{pod.Account}'. {cure}",
                view.ShowApi("acl/binding-rules"),
                $"{pod}"
            );
        }

        bool isOther = matching.All(rule =>
            rule.Type == "service" && !view.Name.Equals(rule.NameFor(pod), StringComparison.OrdinalIgnoreCase)
        );
        return isOther && pod is { IsInjected: true, IsReady: false }
            ? OtherIdentity(view, pod, matching[0].NameFor(pod))
            : null;
    }

    private static CheckVerdict OtherIdentity(ServiceView view, ServicePod pod, string identity) =>
        CheckVerdict.Failed(
            $"The Pod {pod} logs in with the ServiceAccount '{pod.Account}', so its token is for the service "
                + $"'{identity}', not for '{view.Name}'. Give the ServiceAccount and the service the same name.",
            view.ShowApi("acl/binding-rules"),
            $"{pod}"
        );

    private static CheckVerdict? Denied(ServiceView view)
    {
        if (DenialOf(view) is not ({ } denial, bool isCause))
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
            .. view
                .Pods.Where(pod => pod.Address is not null && pod.Address == denial.Sender)
                .Select(static pod => $"{pod}"),
        ];
        string? sender = (pods.FirstOrDefault() ?? denial.Sender) is { } name ? $" from {name}" : null;
        return new(
            isCause ? CheckResult.Failed : CheckResult.Warning,
            FormattableString.Invariant(
                $"Consul denied {request}{sender} at {denial.Time.UtcDateTime:HH:mm} UTC. {Explain(view, denial)}"
            ),
            null,
            pods
        );
    }

    private static string Explain(ServiceView view, Denial denial)
    {
        string service = denial is { Permission: "service:write", Resource: { } name } ? name : view.Name;
        string cure = denial.IsRegistration
            ? $"Give the application its own token with the service identity '{service}'."
            : "Give the application a token whose policy allows this request.";
        string token = $"The token with the accessor ID {denial.Accessor}";
        return (denial, view.Logins.Grants.GetValueOrDefault(denial.Accessor ?? string.Empty)) switch
        {
            ({ IsLogin: true }, _) => "Check the name of the auth method, and its binding rules.",
            ({ IsTokenUnknown: true }, _) =>
                $"The token was deleted, has expired, or is from another installation. {cure}",
            ({ IsOfAgent: true }, _) => $"The agent has the service, but cannot write it to the catalog. {cure}",
            ({ IsAnonymous: true }, _) => $"The request had no token. {cure}",
            (_, { Nodes: [var node, ..], Services: [] }) => $"{token} belongs to the agent '{node}'. {cure}",
            (_, { Services: [var other, ..] }) => $"{token} is for the service '{other}'. {cure}",
            (_, { Others: [_, ..] others }) =>
                $"{token} has only these policies and roles: {Phrases.List(others)}. {cure}",
            ({ Accessor: not null }, _) => $"{token} lacks this permission. {cure}",
            _ => cure,
        };
    }
}
