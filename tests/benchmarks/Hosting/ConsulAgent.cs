using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>A Consul server on free ports of the loopback address. Its data is in memory.</summary>
internal sealed class ConsulAgent : IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private readonly Process process;

    private ConsulAgent(Process process, string address)
    {
        this.process = process;
        Address = address;
    }

    public string Address { get; }

    public static async Task<ConsulAgent> StartAsync(string program)
    {
        string[] ports = FindFreePorts(4);
        var startInfo = new ProcessStartInfo(
            program,
            [
                "agent",
                "-dev",
                "-bind=127.0.0.1",
                "-client=127.0.0.1",
                "-node=bench",
                "-dns-port=-1",
                "-grpc-port=-1",
                $"-http-port={ports[0]}",
                $"-server-port={ports[1]}",
                $"-serf-lan-port={ports[2]}",
                $"-serf-wan-port={ports[3]}",
                "-log-level=err",
            ]
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        Process process = Process.Start(startInfo)!;
        process.OutputDataReceived += static (_, _) => { };
        process.ErrorDataReceived += static (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        var agent = new ConsulAgent(process, $"127.0.0.1:{ports[0]}");
        using var client = new HttpClient { BaseAddress = new Uri($"http://{agent.Address}/") };
        long startTime = Stopwatch.GetTimestamp();
        while (!await HasLeaderAsync(client))
        {
            if (process.HasExited || Stopwatch.GetElapsedTime(startTime) > StartTimeout)
            {
                agent.Dispose();
                throw new InvalidOperationException("'consul agent -dev' did not elect a leader.");
            }

            await Task.Delay(100);
        }

        return agent;
    }

    public void Dispose()
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
        }

        process.Dispose();
    }

    private static async Task<bool> HasLeaderAsync(HttpClient client)
    {
        try
        {
            return (await client.GetStringAsync(new Uri("v1/status/leader", UriKind.Relative))).Contains(
                ':',
                StringComparison.Ordinal
            );
        }
        catch (HttpRequestException)
        {
            return false; // The server does not listen yet.
        }
    }

    // All listeners are open at the same time, so that their ports differ.
    private static string[] FindFreePorts(int count)
    {
        TcpListener[] listeners =
        [
            .. Enumerable.Range(0, count).Select(static _ => new TcpListener(IPAddress.Loopback, 0)),
        ];
        Array.ForEach(listeners, static listener => listener.Start());
        string[] ports =
        [
            .. listeners.Select(static listener =>
                ((IPEndPoint)listener.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture)
            ),
        ];
        Array.ForEach(listeners, static listener => listener.Dispose());
        return ports;
    }
}
