using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Engine.Sessions;

/// <summary>Finds the user at the other end of a loopback connection. Linux lists it in proc_net(5).</summary>
internal static class SocketOwner
{
    private const string Root = "0";

    // Unlike WSL's variables, it also exists for sudo and services. Unlike WSL's kernel, a container does not share it.
    private const string WslFolder = "/run/WSL";

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>Whether this system shows who owns a connection. macOS does not.</summary>
    public static bool CanBeFound => OperatingSystem.IsWindows() || Array.Exists(Tables, File.Exists);

    /// <summary>Returns whether the client can be another user than the owner of an accepted socket, or root.</summary>
    public static bool IsOtherUser(Socket socket)
    {
        var server = (IPEndPoint)socket.LocalEndPoint!;
        var client = (IPEndPoint)socket.RemoteEndPoint!;
        if (OperatingSystem.IsWindows())
        {
            return WindowsSocketOwner.IsOtherUser(server, client);
        }

        IEnumerable<string> lines = Tables.Where(File.Exists).SelectMany(static table => File.ReadLines(table).Skip(1));
        return IsOtherUser(lines, server.Port, client.Port, isWsl: Directory.Exists(WslFolder));
    }

    /// <param name="isWsl">Whether root can relay the connections of all Windows users.</param>
    internal static bool IsOtherUser(IEnumerable<string> lines, int port, int clientPort, bool isWsl = false)
    {
        Entry[] entries = [.. lines.Select(Entry.Parse).Where(entry => entry.Port == port || entry.PeerPort == port)];
        string? owner = entries.FirstOrDefault(entry => entry.Port == port && entry.User is not null)?.User;
        Entry[] clients = [.. entries.Where(entry => entry.Port == clientPort)];

        // A client in Windows reaches WSL without an entry. A client that has reset its connection has lost its entry.
        return owner is null
            || clients.Length == 0
            || clients.Any(client => client.User == Root ? isWsl : client.User != owner);
    }

    /// <param name="User">Null if the process has closed the socket, which the table then lists for root.</param>
    private sealed record Entry(int Port, int PeerPort, string? User)
    {
        public static Entry Parse(string line)
        {
            string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            string inode = fields[9];
            return new Entry(ParsePort(fields[1]), ParsePort(fields[2]), inode == "0" ? null : fields[7]);
        }

        private static int ParsePort(string address) =>
            int.Parse(address.AsSpan()[^4..], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
