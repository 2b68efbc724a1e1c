using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Reads a key on a new connection and asks DNS through the cluster IP of a Service, about 20 times a second. It never
/// repeats a request.
/// </summary>
internal sealed class ClientWithoutRetries : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    // The address records of consul.service.consul.
    private static readonly byte[] DnsQuery =
    [
        0,
        1,
        1,
        0,
        0,
        1,
        0,
        0,
        0,
        0,
        0,
        0,
        6,
        .. "consul"u8,
        7,
        .. "service"u8,
        6,
        .. "consul"u8,
        0,
        0,
        1,
        0,
        1,
    ];

    private readonly HttpClient http = new(
        new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero }
    )
    {
        Timeout = RequestTimeout,
    };
    private readonly CancellationTokenSource stopSource = new();
    private readonly ConcurrentQueue<string> failures = new();
    private readonly string httpAddress;
    private readonly string dnsAddress;
    private readonly Task requestLoops;
    private int requests;

    public ClientWithoutRetries(TestNamespace ns, bool isOfChart = false)
    {
        string ReadAddress(string service) => $"{ns.Api.Get("services", service).At("spec.clusterIP")}";
        dnsAddress = ReadAddress(isOfChart ? "consul-dns" : "consul-client");
        httpAddress = isOfChart ? ReadAddress("consul-ui") : $"{dnsAddress}:8500";
        Wait.Until(() => CheckRequest(Read) is null && CheckRequest(Resolve) is null, "the Service does not work");
        requestLoops = Task.WhenAll(
            ((Action[])[Read, Resolve]).Select(request =>
                Task.Factory.StartNew(
                    () => Repeat(request),
                    default,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            )
        );
    }

    /// <returns>The number of requests.</returns>
    public int AssertNoneFailed()
    {
        stopSource.Cancel();
        requestLoops.Wait();
        Assert.True(
            failures.IsEmpty && requests > 0,
            $"{failures.Count} of {requests} requests failed: {string.Join("; ", failures.Take(5))}"
        );
        return requests;
    }

    public void Dispose()
    {
        stopSource.Cancel();
        requestLoops.Wait();
        stopSource.Dispose();
        http.Dispose();
    }

    private static string? CheckRequest(Action request)
    {
        try
        {
            request();
            return null;
        }
        catch (Exception exception)
            when (exception
                    is HttpRequestException
                        or SocketException
                        or OperationCanceledException
                        or InvalidDataException
            )
        {
            return $"{DateTime.Now:HH:mm:ss.f} {request.Method.Name}: {exception.Message}";
        }
    }

    private void Repeat(Action request)
    {
        while (!stopSource.Token.WaitHandle.WaitOne(50))
        {
            Interlocked.Increment(ref requests);
            if (CheckRequest(request) is { } failure)
            {
                failures.Enqueue(failure);
            }
        }
    }

    private void Read()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{httpAddress}/v1/kv/no-retry");
        using HttpResponseMessage response = http.Send(request);
        if (response.StatusCode != HttpStatusCode.NotFound)
        {
            using var body = new StreamReader(response.Content.ReadAsStream());
            throw new InvalidDataException($"{response.StatusCode}: {body.ReadToEnd()}");
        }
    }

    private void Resolve()
    {
        using var socket = new UdpClient(dnsAddress, 53)
        {
            Client = { ReceiveTimeout = (int)RequestTimeout.TotalMilliseconds },
        };
        socket.Send(DnsQuery);
        IPEndPoint? server = null;
        byte[] answer = socket.Receive(ref server);
        int responseCode = answer[3] & 15;
        int recordCount = answer[7];
        if (responseCode != 0 || recordCount == 0)
        {
            throw new InvalidDataException($"response code {responseCode} with {recordCount} records");
        }
    }
}
