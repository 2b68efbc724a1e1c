using System.Net;
using System.Text.Json;

namespace ConsulPets.Loading;

/// <summary>
/// Lets another processor load .NET's code for TLS, HTTP/2, and JSON while the first command loads the engine and reads
/// the kubeconfig. It opens no connection.
/// </summary>
internal static class WarmUp
{
    private static int startedFlag;

    public static void Start()
    {
        bool isFirstCall = Interlocked.Exchange(ref startedFlag, 1) == 0;
        if (isFirstCall && Environment.ProcessorCount > 1)
        {
            _ = Task.Run(RunAsync);
        }
    }

    private static async Task RunAsync()
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AutomaticDecompression = DecompressionMethods.GZip,
            ConnectCallback = static (_, _) => new(Stream.Null),
        };
        using var client = new HttpMessageInvoker(handler);
        foreach (string address in (string[])["https://localhost", "http://localhost"])
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, address)
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };

            // The request fails at the end of the empty stream.
            Task sendTask = client.SendAsync(request, CancellationToken.None);
            await sendTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        using JsonDocument document = JsonDocument.Parse("""{"a":["b"]}""");
        _ = document.RootElement.GetProperty("a")[0].GetString();
    }
}
