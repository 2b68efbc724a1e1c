using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ConsulPets.Agents;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Agents;

/// <summary>
/// The exchange of member lists on a gossip port (hashicorp/memberlist, net.go, "push/pull"). The request has an empty
/// list, so the agent reports its members and learns nothing. An agent's HTTP API cannot replace this: it listens on
/// localhost by default, and with ACLs it needs a token, which an agent without servers cannot check.
/// </summary>
internal static class GossipMessage
{
    private const byte PushPull = 6;
    private const byte UserMessage = 8;
    private const byte Compressed = 9;
    private const byte Encrypted = 10;
    private const byte Error = 13;
    private const byte EmptyMap = 0x80;
    private const int SuspectState = 1;
    private const int MaxMessageBytes = 20 * 1024 * 1024;
    private const int MaxFieldBytes = 1024;

    // An encrypted message has its type and length, a version, a nonce, the content, and a tag.
    private const byte EncryptionVersion = 1;
    private const int HeaderSize = 5;
    private const int NonceStart = HeaderSize + 1;
    private const int ContentStart = NonceStart + 12;
    private const int TagSize = 16;

    public static byte[] CreateRequest() => [PushPull, EmptyMap];

    /// <summary>Creates the message that a member joins (hashicorp/serf, messages.go). It adds no member.</summary>
    /// <param name="podName">At most 253 characters.</param>
    /// <param name="time">The logical clock of the gossip pool.</param>
    public static byte[] CreateJoin(string podName, ulong time)
    {
        const byte Join = 1;
        const byte Text16 = 0xda;
        const byte Number64 = 0xcf;
        byte[] body = [Join, EmptyMap + 2, .. Text("LTime"), .. Number(time), .. Text("Node"), .. Text(podName)];
        return [UserMessage, EmptyMap + 1, .. Text("UserMsgLen"), .. Number((ulong)body.Length), .. body];

        static byte[] Text(string text) => [Text16, 0, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

        static byte[] Number(ulong number)
        {
            byte[] bytes = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
            return [Number64, .. bytes];
        }
    }

    /// <param name="key">The gossip key. Null to leave the content unencrypted.</param>
    public static byte[] Encrypt(byte[] content, byte[]? key)
    {
        if (key is null)
        {
            return content;
        }

        Span<byte> message = new byte[ContentStart + content.Length + TagSize];
        message[0] = Encrypted;
        BinaryPrimitives.WriteInt32BigEndian(message[1..], message.Length - HeaderSize);
        message[HeaderSize] = EncryptionVersion;
        Span<byte> nonce = message[NonceStart..ContentStart];
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(key, TagSize);
        cipher.Encrypt(nonce, content, message[ContentStart..^TagSize], message[^TagSize..], message[..HeaderSize]);
        return message.ToArray();
    }

    /// <param name="response">Bytes from an unknown program.</param>
    public static GossipAnswer Read(byte[] response, IReadOnlyList<byte[]> keys)
    {
        try
        {
            byte[]? message = response is [Encrypted, ..] ? Decrypt(response, keys) : response;
            if (message is [Compressed, ..])
            {
                message = Decompress(message);
            }

            return message switch
            {
                null => new(GossipAnswerKind.OtherKey),
                [PushPull, ..] => new(GossipAnswerKind.Members) { Members = ReadMembers(message) },
                [Error, ..] => new(GossipAnswerKind.Rejected),
                _ => new(GossipAnswerKind.Unreadable),
            };
        }
        catch (Exception exception) when (exception is InvalidDataException or EndOfStreamException)
        {
            return new(GossipAnswerKind.Unreadable);
        }
    }

    private static byte[]? Decrypt(ReadOnlySpan<byte> message, IReadOnlyList<byte[]> keys)
    {
        int size = message.Length - ContentStart - TagSize;
        if (size < 0 || BinaryPrimitives.ReadInt32BigEndian(message[1..]) != message.Length - HeaderSize)
        {
            throw new EndOfStreamException();
        }

        byte[] content = new byte[size];
        ReadOnlySpan<byte> nonce = message[NonceStart..ContentStart];
        ReadOnlySpan<byte> tag = message[^TagSize..];
        foreach (byte[] key in keys)
        {
            try
            {
                using var cipher = new AesGcm(key, TagSize);
                cipher.Decrypt(nonce, message[ContentStart..^TagSize], tag, content, message[..HeaderSize]);
                return content;
            }
            catch (CryptographicException)
            {
                // During a rotation, the agent can use another key of the keyring.
            }
        }

        return null;
    }

    private static byte[] Decompress(byte[] message)
    {
        MessagePackReader reader = CreateBodyReader(message);
        byte[] data = [];
        reader.ReadFields(field => field == "Buf" ? data = reader.ReadBytes(MaxMessageBytes) : null);
        return Lzw.Decompress(data, MaxMessageBytes);
    }

    private static List<ObservedMember> ReadMembers(byte[] message)
    {
        MessagePackReader reader = CreateBodyReader(message);
        long count = 0;
        reader.ReadFields(field => field == "Nodes" ? count = reader.ReadNumber() : null);
        var members = new List<ObservedMember>();
        while (members.Count < count)
        {
            members.Add(ReadMember(reader));
        }

        return members;
    }

    private static ObservedMember ReadMember(MessagePackReader reader)
    {
        string name = string.Empty;
        byte[] address = [];
        byte[] metadata = [];
        long port = 0;
        long state = 0;
        reader.ReadFields(field =>
            field switch
            {
                "Name" => name = reader.ReadText(),
                "Addr" => address = reader.ReadBytes(MaxFieldBytes),
                "Port" => port = reader.ReadNumber(),
                "Meta" => metadata = reader.ReadBytes(MaxFieldBytes),
                "State" => state = reader.ReadNumber(),
                _ => null,
            }
        );
        if (address.Length is not (4 or 16))
        {
            throw new InvalidDataException("A member has no IP address.");
        }

        var tags = new Dictionary<string, string>();
        MessagePackReader tagReader = CreateBodyReader(metadata);
        tagReader.ReadFields(tag => tags[tag] = tagReader.ReadText());
        var host = new IPAddress(address);
        host = host.IsIPv4MappedToIPv6 ? host.MapToIPv4() : host;
        ConsulMemberStatus status = state <= SuspectState ? ConsulMemberStatus.Alive : ConsulMemberStatus.Failed;
        return new ObservedMember(name, host.ToString(), (int)port, status, tags, Protocol: 0);
    }

    private static MessagePackReader CreateBodyReader(byte[] message)
    {
        var reader = new MessagePackReader(new MemoryStream(message), MaxFieldBytes, CancellationToken.None);
        reader.ReadByte();
        return reader;
    }
}
