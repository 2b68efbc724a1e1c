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

    private readonly GrantReader grants = new(reads.Agent);

    public async Task<IEnumerable<Fact>> ReadAsync(ServicePod pod)
    {
        string subject = $"ACL rules of {pod.Id.Name}";
        var lines = new List<string>();
        await page.TryPartAsync(subject, async token =>
        {
            lines.AddRange(await DescribeLoginAsync(pod, token));
            foreach (string accessor in FindDeniedAccessors(pod).Take(MaxTokens))
            {
                lines.Add($"Consul has denied a request with the token {accessor}");
                lines.AddRange(await grants.DescribeAsync(await reads.Agent.FindTokenAsync(accessor, token), token));
            }
        });
        return lines.Select(line => new Fact(PageSection.Application, subject, line, FactPriority.High));
    }

    private async Task<IEnumerable<string>> DescribeLoginAsync(ServicePod pod, CancellationToken cancellationToken)
    {
        if (pod.Mesh?.AuthMethod is not { } method)
        {
            return ["The Pod names no auth method."];
        }

        var lines = new List<string>();
        string path = $"acl/binding-rules?authmethod={Uri.EscapeDataString(method)}";
        JsonElement list = await reads.Agent.LookUpAsync(path, "acl:read", cancellationToken);
        IEnumerable<BindingRule> rules = list.Items().Select(ServiceJson.ParseRule);
        foreach (BindingRule rule in rules.Where(rule => rule.Matches(pod) is not false))
        {
            string name = rule.ResolveName(pod);
            string? condition = rule.Matches(pod) is null ? $" if {rule.Selector}" : null;
            lines.Add($"A login with {method} gets the {rule.Type} identity {name}{condition}");
            if (rule.Type is "role" or "policy")
            {
                lines.AddRange(
                    await grants.ReadAsync($"{rule.Type}/name/{Uri.EscapeDataString(name)}", cancellationToken)
                );
            }
        }

        return lines.DefaultIfEmpty($"No binding rule of {method} matches the ServiceAccount {pod.ServiceAccount}.");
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
}
