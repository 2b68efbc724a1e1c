using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Makes a Consul agent believe that a member is leaving, until that member sends news. The same happens when the agent
/// synchronizes in the wrong moment with one that still lists the member as left:
/// <see href="https://github.com/hashicorp/consul/issues/13379"/>, and MergeRemoteState in serf/delegate.go of
/// hashicorp/serf. This class sends such a synchronization, in the protocol of hashicorp/memberlist. Gossip must not be
/// encrypted.
/// </summary>
internal static class FalseGossip
{
    private const byte SyncOfMemberlist = 6;
    private const byte SyncOfSerf = 2;

    /// <param name="time">
    /// A Lamport time later than that of any message so far: each change of a member is one tick.
    /// </param>
    public static void ReportAsLeft(string agentAddress, string member, ulong time = 1000)
    {
        byte[] state =
        [
            SyncOfSerf,
            .. EncodeMap(
                ("LTime", EncodeNumber(time + 1)),
                ("StatusLTimes", EncodeMap((member, EncodeNumber(time)))),
                ("LeftMembers", [0x91, .. EncodeText(member)]),
                ("EventLTime", EncodeNumber(1)),
                ("Events", [0x90]),
                ("QueryLTime", EncodeNumber(1))
            ),
        ];
        byte[] header = EncodeMap(
            ("Nodes", EncodeNumber(0)),
            ("UserStateLen", EncodeNumber((ulong)state.Length)),
            ("Join", [0xc2])
        );
        using var connection = new TcpClient(agentAddress, 8301);
        connection.ReceiveTimeout = 10_000;
        connection.GetStream().Write([SyncOfMemberlist, .. header, .. state]);

        // The agent answers after it has read everything.
        Assert.True(connection.GetStream().Read(new byte[1]) == 1, $"{agentAddress} does not answer");
    }

    // The encoding is MessagePack.
    private static byte[] EncodeMap(params (string Key, byte[] Value)[] pairs) =>
        [
            (byte)(0x80 | pairs.Length),
            .. pairs.SelectMany(static pair => (byte[])[.. EncodeText(pair.Key), .. pair.Value]),
        ];

    private static byte[] EncodeText(string text) => [(byte)(0xa0 | text.Length), .. Encoding.ASCII.GetBytes(text)];

    private static byte[] EncodeNumber(ulong number)
    {
        byte[] bytes = [0xcf, .. new byte[8]];
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(1), number);
        return bytes;
    }
}
