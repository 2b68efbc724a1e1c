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

    /// <summary>Returns true unless the client is known to run with the account of this process.</summary>
    public static bool IsOtherUser(IPEndPoint server, IPEndPoint client)
    {
        Connection connection = Array.Find(ReadConnections(), entry =>
            client.Equals(entry.Local) && server.Equals(entry.Remote)
        );
        using SafeProcessHandle process = OpenProcess(QueryLimitedInformation, false, connection.ProcessId);
        if (process.IsInvalid || !OpenProcessToken(process, TokenAccessLevels.Query, out SafeAccessTokenHandle token))
        {
            return true;
        }

        using (token)
        {
            using var clientIdentity = new WindowsIdentity(token.DangerousGetHandle());
            using var ownIdentity = WindowsIdentity.GetCurrent();
            return clientIdentity.User != ownIdentity.User;
        }
    }

    // MIB_TCPTABLE_OWNER_PID has the number of rows, and then the rows.
    private static Connection[] ReadConnections()
    {
        int size = 0;
        for (int attempt = 0; attempt < ReadAttempts; attempt++)
        {
            byte[] table = new byte[size];
            int result = GetExtendedTcpTable(
                table,
                ref size,
                false,
                AddressFamily.InterNetwork,
                ConnectionsWithProcess,
                0
            );
            if (result == 0)
            {
                int count = BitConverter.ToInt32(table);
                return MemoryMarshal.Cast<byte, Connection>(table.AsSpan(sizeof(int)))[..count].ToArray();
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

    // MIB_TCPROW_OWNER_PID. A port is in the first two bytes of its field, in network order.
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Connection(
        int State,
        uint LocalAddress,
        int LocalPort,
        uint RemoteAddress,
        int RemotePort,
        int ProcessId
    )
    {
        public IPEndPoint Local => new(LocalAddress, ToPort(LocalPort));

        public IPEndPoint Remote => new(RemoteAddress, ToPort(RemotePort));

        private static int ToPort(int field) => (ushort)IPAddress.NetworkToHostOrder((short)field);
    }
}
