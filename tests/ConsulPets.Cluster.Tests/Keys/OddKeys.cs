using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>Keys with names that a URL changes, binary values, and the largest flags.</summary>
internal static class OddKeys
{
    private static readonly string[] Names =
    [
        "k/search",
        "k/search?q=old",
        "k/%41",
        "k/A",
        "k/a",
        "k/a#b",
        "k/a b+c",
        "k/a*",
        "k//empty",
        "k/../dots",
        "k/./dot",
        "k/ä 🚀",
        "k/line\nbreak",
        "k/end ",
        "k/",
        "/k/a",
    ];

    /// <summary>Writes the keys, and returns their names. Each version of Consul refuses other names.</summary>
    public static string[] Put(TestNamespace ns, string pod) => [.. Names.Where(name => TryPut(ns, pod, name))];

    /// <summary>Returns the name, the flags, and the value of each key of a server.</summary>
    public static string[] Describe(TestNamespace ns, string pod) =>
        [
            .. from key in ns.Api.GetConsul(pod, "kv/?recurse").EnumerateArray()
            select $"{key.GetProperty("Key")}|{key.GetProperty("Flags")}|{key.GetProperty("Value")}",
        ];

    private static bool TryPut(TestNamespace ns, string pod, string name)
    {
        byte[] value = [0xEF, 0xBB, 0xBF, 0, 0xFF, .. Encoding.UTF8.GetBytes(name)];
        var operation = new
        {
            KV = new
            {
                Verb = "set",
                Key = name,
                Value = value,
                Flags = ulong.MaxValue,
            },
        };
        string body = JsonSerializer.Serialize(new[] { operation });
        return ns.Api.TrySendToConsul(HttpMethod.Put, pod, "txn", Wait.Timeout, body) is not null;
    }
}
