using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Describes what the token of a Pod allows. It reads no Secret, so it knows a token only from the binding rules of
/// the Pod's login, or from a denial in a log.
/// </summary>
internal sealed class AclFactReader(EvidenceStore page, ServiceReads reads, IReadOnlyList<ComponentLog> logs)
{
    private const int MaxTokens = 2;

    public async Task<IEnumerable<Fact>> ReadAsync(ServicePod pod)
    {
        var lines = new List<string>();
        await page.TryPartAsync($"ACL rules of {pod.Id.Name}", async token =>
        {
            lines.AddRange(await DescribeLoginAsync(pod, token));
            foreach (string accessor in FindDeniedAccessors(pod).Take(MaxTokens))
            {
                lines.Add($"Consul has denied a request with the token {accessor}");
                lines.AddRange(await DescribeGrantsAsync(await reads.Agent.FindTokenAsync(accessor, token), token));
            }
        });
        string subject = $"ACL rules of {pod.Id.Name}";
        return lines.Select(line => new Fact(PageSection.Application, subject, line, FactPriority.High));
    }

    private async Task<IEnumerable<string>> DescribeLoginAsync(ServicePod pod, CancellationToken cancellationToken)
    {
        if (pod.Mesh?.AuthMethod is not { } method)
        {
            return ["The Pod names no auth method."];
        }

        var lines = new List<string>();
        JsonElement rules = await LookUpAsync(
            $"binding-rules?authmethod={Uri.EscapeDataString(method)}",
            cancellationToken
        );
        foreach (JsonElement item in rules.Items())
        {
            var rule = new BindingRule(method, item.Text("Selector"), item.Text("BindType"), item.Text("BindName"));
            if (rule.Matches(pod) is false)
            {
                continue;
            }

            string name = rule.ResolveName(pod);
            string? condition = rule.Matches(pod) is null ? $" if {rule.Selector}" : null;
            lines.Add($"A login with {method} gets the {rule.Type} identity {name}{condition}");
            if (rule.Type is "role" or "policy")
            {
                JsonElement grant = await LookUpAsync(
                    $"{rule.Type}/name/{Uri.EscapeDataString(name)}",
                    cancellationToken
                );
                lines.AddRange(await DescribeGrantsAsync(grant, cancellationToken));
            }
        }

        return lines.DefaultIfEmpty($"No binding rule of {method} matches the ServiceAccount {pod.ServiceAccount}.");
    }

    /// <param name="holder">A token, a role, or a policy.</param>
    private async Task<List<string>> DescribeGrantsAsync(JsonElement holder, CancellationToken cancellationToken)
    {
        if (holder.ValueKind != JsonValueKind.Object)
        {
            return ["It does not exist, or your token cannot read it."];
        }

        List<string> lines =
        [
            .. holder.Items("ServiceIdentities").Select(static item => $"service identity {item.Text("ServiceName")}"),
            .. holder.Items("NodeIdentities").Select(static item => $"node identity {item.Text("NodeName")}"),
            .. holder.Items("TemplatedPolicies").Select(static item => $"template {item.Text("TemplateName")}"),
        ];
        if (holder.Find("Rules") is not null)
        {
            string? datacenters = holder.Texts("Datacenters").Any()
                ? $" in {string.Join(',', holder.Texts("Datacenters"))}"
                : null;
            lines.Add($"policy {holder.Text("Name")}{datacenters}: {AclRuleText.Shorten(holder.Text("Rules"))}");
        }

        foreach ((string field, string kind) in ((string, string)[])[("Roles", "role"), ("Policies", "policy")])
        {
            foreach (JsonElement link in holder.Items(field))
            {
                JsonElement grant = await LookUpAsync(
                    $"{kind}/{Uri.EscapeDataString(link.Text("ID"))}",
                    cancellationToken
                );
                lines.AddRange(await DescribeGrantsAsync(grant, cancellationToken));
            }
        }

        return lines.Count > 0 ? lines : ["It grants nothing."];
    }

    private IEnumerable<string> FindDeniedAccessors(ServicePod pod)
    {
        IEnumerable<Denial> denials =
            from log in logs
            from line in log.Content.Lines
            let denial = Denial.Parse(line.Text, line.Time)
            where denial is not null
            where log.Pod.State.Uid == pod.Id.Uid || (denial.Sender is not null && denial.Sender == pod.Address)
            orderby denial.Time descending
            select denial;
        return denials.Select(static denial => denial.Accessor).OfType<string>().Distinct();
    }

    private Task<JsonElement> LookUpAsync(string path, CancellationToken cancellationToken) =>
        reads.Agent.LookUpAsync($"acl/{path}", "acl:read", cancellationToken);
}
