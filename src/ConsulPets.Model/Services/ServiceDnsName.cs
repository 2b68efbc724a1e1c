using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>A name of the form <c>[tag.]name.service[.datacenter].consul</c>.</summary>
internal sealed partial record ServiceDnsName(string Text, string Service, string? Tag, string? Datacenter)
{
    /// <summary>Returns null for any other name.</summary>
    public static ServiceDnsName? Parse(string text)
    {
        Match match = NamePattern().Match(text);
        return match.Success
            ? new ServiceDnsName(text, match.Groups["name"].Value, FindGroup("tag"), FindGroup("dc"))
            : null;

        string? FindGroup(string name) => match.Groups[name].Success ? match.Groups[name].Value : null;
    }

    public bool Selects(CatalogInstance instance) =>
        Tag is null || instance.Tags.Contains(Tag, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns null unless the name belongs to another datacenter.</summary>
    public CheckVerdict? CheckDatacenter(string? localDatacenter)
    {
        if (Datacenter is null || Datacenter.Equals(localDatacenter, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        return CheckVerdict.Unknown(
            $"The name asks for '{Service}' in the datacenter '{Datacenter}', "
                + $"but these servers are in '{localDatacenter}'. "
                + $"Correct the name, or select the servers of '{Datacenter}' with -Context and -PetSet."
        );
    }

    /// <summary>Returns null if DNS has an instance to return for the tag.</summary>
    public CheckVerdict? CheckTag(ServiceView view)
    {
        if (Tag is null)
        {
            return null;
        }

        CatalogInstance[] instances = [.. view.Instances.Where(Selects)];
        if (instances.Any(CanServe))
        {
            return null;
        }

        if (!view.IsComplete)
        {
            return CheckVerdict.Unknown(
                CheckEvidence.Describe(ServiceCatalog.DescribeHidden("instances", view.Name), view.Set)
            );
        }

        string noun = instances.Length == 0 ? "instance" : "healthy instance";
        return CheckVerdict.Failed(
            $"No {noun} of '{view.Name}' has the tag '{Tag}', so DNS returns no address for this name.",
            view.SuggestListInstances()
        );

        bool CanServe(CatalogInstance instance) =>
            instance.IsPassing || (!instance.IsCritical && view.RequireSettings() is not { DnsOmitsWarnings: true });
    }

    // The first alternative is the form of RFC 2782, in which '_tcp' stands for any tag.
    [GeneratedRegex(
        @"^(_(?<name>[^.]+)\._(tcp|(?<tag>[^.]+))|((?<tag>.+)\.)?(?<name>[^.]+))"
            + @"\.service(\.(?<dc>[^.]+)(\.dc)?)?\.consul\.?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex NamePattern();
}
