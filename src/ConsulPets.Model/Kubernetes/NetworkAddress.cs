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
    public static NetworkAddress? Parse(string? text)
    {
        if (!IPEndPoint.TryParse(text ?? string.Empty, out IPEndPoint? endpoint))
        {
            return null;
        }

        IPAddress address = endpoint.Address;
        return new NetworkAddress(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
    }

    /// <summary>Returns <c>host:port</c>, with brackets around an IPv6 address.</summary>
    public static string Join<TPort>(string? host, TPort port) =>
        host is [not '[', ..] && host.Contains(':')
            ? FormattableString.Invariant($"[{host}]:{port}")
            : FormattableString.Invariant($"{host}:{port}");

    /// <summary>
    /// Returns whether two Pods of one cluster can have these addresses: they share a /16 of IPv4, or a /48 of IPv6.
    /// </summary>
    public bool IsInSameNetwork(NetworkAddress? other)
    {
        if (other is null || Value.AddressFamily != other.Value.AddressFamily)
        {
            return false;
        }

        int prefixBytes = Value.AddressFamily == AddressFamily.InterNetwork ? 2 : 6;
        return Value.GetAddressBytes().Take(prefixBytes).SequenceEqual(other.Value.GetAddressBytes().Take(prefixBytes));
    }
}
