using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>
/// Answers the two requests that Consul sends to Kubernetes for a login. The sandbox has no TokenReviews.
/// </summary>
internal sealed class TokenReviewStub : IDisposable
{
    /// <summary>Consul only checks the form: <c>{"alg":"RS256"}</c>, no claims, and any signature.</summary>
    public const string Jwt = "eyJhbGciOiJSUzI1NiJ9.e30.c3R1Yg";

    private const string Review = """
        {"apiVersion":"authentication.k8s.io/v1","kind":"TokenReview",
         "status":{"authenticated":true,"user":{"username":"system:serviceaccount:default:web","uid":"web"}}}
        """;

    private const string Account =
        """{"apiVersion":"v1","kind":"ServiceAccount","metadata":{"name":"web","namespace":"default","uid":"web"}}""";

    private readonly HttpListener listener = new();

    public TokenReviewStub()
    {
        using (var portFinder = new TcpListener(IPAddress.Loopback, 0))
        {
            portFinder.Start();
            Address = $"http://{portFinder.LocalEndpoint}/";
        }

        listener.Prefixes.Add(Address);
        listener.Start();
        _ = ServeAsync();
    }

    public string Address { get; }

    public void Dispose() => listener.Close();

    private async Task ServeAsync()
    {
        while (listener.IsListening)
        {
            HttpListenerContext call = await listener.GetContextAsync();
            await call.Request.InputStream.CopyToAsync(Stream.Null);
            call.Response.ContentType = "application/json";
            call.Response.KeepAlive = false;
            call.Response.Close(
                Encoding.UTF8.GetBytes(call.Request.HttpMethod == "POST" ? Review : Account),
                willBlock: true
            );
        }
    }
}
