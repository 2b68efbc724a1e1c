namespace ConsulPets.Security;

/// <summary>One permission of New-ConsulToken, with the question that tests it.</summary>
/// <param name="Text">The parameter with its value.</param>
/// <param name="Grant">The request for only this permission.</param>
internal sealed record TokenPermission(string Text, AclQuestion Question, TokenRequest Grant)
{
    /// <summary>The prefix to read, whose list must also be complete. Null for other permissions.</summary>
    public string? ListedPrefix => Grant.ReadKeys is [[.., '/'] prefix] ? prefix : null;

    /// <param name="unusedName">A name that no rule has. It stands for any key below a prefix, and any node.</param>
    public static TokenPermission[] List(TokenRequest request, string unusedName)
    {
        var none = new TokenRequest(request.Name);
        List<TokenPermission> permissions = [];
        foreach (string key in request.ReadKeys.Distinct())
        {
            var question = new AclQuestion("key", key.EndsWith('/') ? key + unusedName : key, "read");
            permissions.Add(new($"ReadKey {key}", question, none with { ReadKeys = [key] }));
        }

        foreach (string key in request.WriteKeys.Distinct())
        {
            var question = new AclQuestion("key", key, key.EndsWith('/') ? "write-prefix" : "write");
            permissions.Add(new($"WriteKey {key}", question, none with { WriteKeys = [key] }));
        }

        foreach (string service in request.Services.Distinct())
        {
            var question = new AclQuestion("service", service, "write");
            permissions.Add(new($"Service {service}", question, none with { Services = [service] }));
        }

        if (request.HoldsLocks)
        {
            permissions.Add(new("Lock", new("session", unusedName, "write"), none with { HoldsLocks = true }));
        }

        return [.. permissions];
    }

    /// <summary>Returns whether a rule is for the same kind of resource.</summary>
    public bool IsAffectedBy(AclRule rule) =>
        rule.Path is [.., var resource, _, "policy"]
        && (resource == Question.Resource || resource == $"{Question.Resource}_prefix");
}
