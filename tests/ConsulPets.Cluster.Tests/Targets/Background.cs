using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Cluster.Tests;

/// <summary>Helps to run a server on this machine while a test runs.</summary>
internal static class Background
{
    private static readonly ConcurrentDictionary<int, bool> ReturnedPorts = new();

    /// <summary>
    /// Returns how to start a program that logs to <c>name.log</c>. It ends with the standard input of its shell, also
    /// if this process is killed. For setsid, see OwnSession.
    /// </summary>
    public static ProcessStartInfo CreateStartInfo(string name, string folder, string[] command)
    {
        const string Script = "\"$@\" </dev/null >\"$0.log\" 2>&1 & read -r _; kill -KILL $! 2>/dev/null; wait";
        return new ProcessStartInfo("setsid", ["sh", "-c", Script, name, .. command])
        {
            RedirectStandardInput = true,
            WorkingDirectory = folder,
        };
    }

    /// <summary>Creates a self-signed certificate for the loopback address.</summary>
    public static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=relay", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(7));
    }

    /// <summary>Returns each port only once, because a port stays free until its server starts.</summary>
    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        return ReturnedPorts.TryAdd(port, true) ? port : FreePort();
    }

    public static bool IsListening(int port)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
