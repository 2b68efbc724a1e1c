using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Engine.Sessions;

/// <summary>Finds the user at the other end of a loopback connection. Only Linux lists it (proc_net(5)).</summary>
internal static class SocketOwner
{
    private const string Root = "0";
    private const string Established = "01";

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>Returns whether the client can be another user than the owner of an accepted socket, or root.</summary>
    public static bool IsOtherUser(Socket socket)
    {
        int port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        int clientPort = ((IPEndPoint)socket.RemoteEndPoint!).Port;
        return IsOtherUser(
            Tables.Where(File.Exists).SelectMany(static table => File.ReadLines(table).Skip(1)),
            port,
            clientPort
        );
    }

    internal static bool IsOtherUser(IEnumerable<string> lines, int port, int clientPort)
    {
        Entry[] entries = [.. lines.Select(Entry.Parse).Where(entry => entry.Port == port || entry.PeerPort == port)];
        string? owner = entries.FirstOrDefault(entry => entry.Port == port && entry.User is not null)?.User;
        Entry[] clients = [.. entries.Where(entry => entry.Port == clientPort)];
        if (owner is null)
        {
            return false;
        }

        // A client in Windows reaches WSL without an entry. A client that has reset its connection has lost its entry.
        return clients.Length == 0
            ? !entries.Any(entry => entry.PeerPort == clientPort && entry.State == Established)
            : clients.Any(client => client.User != owner && client.User != Root);
    }

    /// <param name="User">Null if the process has closed the socket, which the table then lists for root.</param>
    private sealed record Entry(int Port, int PeerPort, string State, string? User)
    {
        public static Entry Parse(string line)
        {
            string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            string inode = fields[9];
            return new Entry(ParsePort(fields[1]), ParsePort(fields[2]), fields[3], inode == "0" ? null : fields[7]);
        }

        private static int ParsePort(string address) =>
            int.Parse(address.AsSpan()[^4..], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
