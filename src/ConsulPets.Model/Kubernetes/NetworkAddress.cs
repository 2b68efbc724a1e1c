using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Kubernetes;

/// <summary>An IPv4 or IPv6 address. Different spellings of an address are equal.</summary>
internal sealed record NetworkAddress(IPAddress Value)
{
    /// <summary>
    /// Returns the address in a text such as <c>10.1.0.7</c>, <c>fd00::7</c>, or <c>[fd00::7]:8300</c>; null if it has
    /// none.
    /// </summary>
    public static NetworkAddress? Parse(string? text) =>
        IPEndPoint.TryParse(text ?? string.Empty, out IPEndPoint? end)
            ? new(end.Address.IsIPv4MappedToIPv6 ? end.Address.MapToIPv4() : end.Address)
            : null;

    /// <summary>
    /// Returns whether two Pods of one cluster can have these addresses: they share a /16 of IPv4, or a /48 of IPv6.
    /// </summary>
    public bool IsNear(NetworkAddress? other)
    {
        int bytes = Value.AddressFamily == AddressFamily.InterNetwork ? 2 : 6;
        return Value.AddressFamily == other?.Value.AddressFamily
            && Value.GetAddressBytes().Take(bytes).SequenceEqual(other.Value.GetAddressBytes().Take(bytes));
    }
}
