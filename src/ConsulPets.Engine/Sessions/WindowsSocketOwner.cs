using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace ConsulPets.Engine.Sessions;

/// <summary>Finds the process at the other end of a loopback connection, and the account that runs it.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsSocketOwner
{
    private const int ConnectionsWithProcess = 4;
    private const int InsufficientBuffer = 122;
    private const int QueryLimitedInformation = 0x1000;

    // The table can grow between the question for its size and the read.
    private const int ReadAttempts = 10;

    // MIB_TCPROW_OWNER_PID and MIB_TCP6ROW_OWNER_PID. A client with an IPv6 socket can connect to 127.0.0.1 too.
    private static readonly RowLayout[] Layouts =
    [
        new(AddressFamily.InterNetwork, Size: 24, AddressSize: 4, Local: (4, 8), Remote: (12, 16)),
        new(AddressFamily.InterNetworkV6, Size: 56, AddressSize: 16, Local: (0, 20), Remote: (24, 44)),
    ];

    /// <summary>Returns true unless the client is known to run with the account of this process.</summary>
    public static bool IsOtherUser(IPEndPoint server, IPEndPoint client)
    {
        Connection? connection = Layouts
            .SelectMany(ReadConnections)
            .FirstOrDefault(entry => client.Equals(entry.Local) && server.Equals(entry.Remote));
        return connection is null || !HasOwnAccount(connection.ProcessId);
    }

    private static bool HasOwnAccount(int processId)
    {
        using SafeProcessHandle process = OpenProcess(QueryLimitedInformation, false, processId);
        if (process.IsInvalid || !OpenProcessToken(process, TokenAccessLevels.Query, out SafeAccessTokenHandle token))
        {
            return false;
        }

        using (token)
        {
            using var clientIdentity = new WindowsIdentity(token.DangerousGetHandle());
            using var ownIdentity = WindowsIdentity.GetCurrent();
            return clientIdentity.User == ownIdentity.User;
        }
    }

    // A table has the number of rows, and then the rows.
    private static IEnumerable<Connection> ReadConnections(RowLayout layout)
    {
        int size = 0;
        for (int attempt = 0; attempt < ReadAttempts; attempt++)
        {
            byte[] table = new byte[size];
            int result = GetExtendedTcpTable(table, ref size, false, layout.Family, ConnectionsWithProcess, 0);
            if (result == 0)
            {
                return table
                    .Skip(sizeof(int))
                    .Chunk(layout.Size)
                    .Take(BitConverter.ToInt32(table))
                    .Select(layout.Parse);
            }

            if (result != InsufficientBuffer)
            {
                break;
            }

            size *= 2;
        }

        return [];
    }

    [DllImport("iphlpapi.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetExtendedTcpTable(
        [Out] byte[] table,
        ref int size,
        bool sort,
        AddressFamily family,
        int tableClass,
        int reserved
    );

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern SafeProcessHandle OpenProcess(int access, bool inheritHandle, int processId);

    [DllImport("advapi32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool OpenProcessToken(
        SafeProcessHandle process,
        TokenAccessLevels access,
        out SafeAccessTokenHandle token
    );

    private sealed record Connection(IPEndPoint Local, IPEndPoint Remote, int ProcessId);

    /// <summary>The offsets in a row. Its last field is the ID of the process.</summary>
    private sealed record RowLayout(
        AddressFamily Family,
        int Size,
        int AddressSize,
        (int Address, int Port) Local,
        (int Address, int Port) Remote
    )
    {
        public Connection Parse(byte[] row) =>
            new(ParseEndPoint(row, Local), ParseEndPoint(row, Remote), BitConverter.ToInt32(row, Size - sizeof(int)));

        private IPEndPoint ParseEndPoint(byte[] row, (int Address, int Port) offsets)
        {
            var address = new IPAddress(row.AsSpan(offsets.Address, AddressSize));
            ushort port = BinaryPrimitives.ReadUInt16BigEndian(row.AsSpan(offsets.Port));
            return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
        }
    }
}
