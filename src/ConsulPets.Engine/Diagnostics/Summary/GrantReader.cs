using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes what a token, a role, or a policy allows.</summary>
internal sealed class GrantReader(ConsulClient agent)
{
    /// <param name="path">For example, <c>role/name/web</c>.</param>
    public async Task<List<string>> ReadAsync(string path, CancellationToken cancellationToken) =>
        await DescribeAsync(await agent.LookUpAsync($"acl/{path}", "acl:read", cancellationToken), cancellationToken);

    public async Task<List<string>> DescribeAsync(JsonElement holder, CancellationToken cancellationToken)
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

        IEnumerable<string> roles = holder.Items("Roles").Select(static link => $"role/{Escape(link)}");
        IEnumerable<string> policies = holder.Items("Policies").Select(static link => $"policy/{Escape(link)}");
        foreach (string path in roles.Concat(policies))
        {
            lines.AddRange(await ReadAsync(path, cancellationToken));
        }

        return lines.Count > 0 ? lines : ["It grants nothing."];

        static string Escape(JsonElement link) => Uri.EscapeDataString(link.Text("ID"));
    }
}
