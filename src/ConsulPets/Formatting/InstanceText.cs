using System.ComponentModel;
using System.Management.Automation;

namespace ConsulPets.Formatting;

/// <summary>
/// The cells for an instance from Consul's <c>health/service</c>, in module/ConsulPets.Format.ps1xml.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InstanceText
{
    /// <summary>Returns the name of the node.</summary>
    public static string Node(PSObject instance) => $"{Read(Read(instance, "Node"), "Node")}";

    /// <summary>Returns the ID and the address. An instance without an address has that of its node.</summary>
    public static string Service(PSObject instance)
    {
        object? service = Read(instance, "Service");
        string address = $"{Read(service, "Address")}";
        if (address.Length == 0)
        {
            address = $"{Read(Read(instance, "Node"), "Address")}";
        }

        if (Read(service, "Port") is long port and > 0)
        {
            address = NetworkAddress.Join(address, port);
        }

        return $"{Read(service, "ID")} {address}";
    }

    /// <summary>Returns a line for each check that does not pass, or else the number of checks.</summary>
    public static string Checks(PSObject instance)
    {
        object[] checks = LanguagePrimitives.ConvertTo<object[]>(Read(instance, "Checks")) ?? [];
        if (checks.Length == 0)
        {
            return "none";
        }

        string[] problems =
        [
            .. checks
                .Where(static check => Read(check, "Status") is not "passing")
                .Select(static check => $"{Read(check, "Status")}: {Read(check, "Name")}"),
        ];
        return problems.Length > 0
            ? string.Join('\n', problems)
            : FormattableString.Invariant($"{checks.Length} passing");
    }

    internal static bool IsInstance(object? item) =>
        Read(item, "Node") is PSObject && Read(item, "Service") is PSObject && Read(item, "Checks") is object[];

    private static object? Read(object? item, string property) => (item as PSObject)?.Properties[property]?.Value;
}
