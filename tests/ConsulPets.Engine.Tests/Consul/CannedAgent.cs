namespace ConsulPets.Engine.Tests.Consul;

/// <summary>A Consul agent that returns the same response to every request.</summary>
internal sealed class CannedAgent : HttpMessageHandler
{
    private readonly int status;
    private readonly string response;
    private readonly bool isFiltered;

    public CannedAgent(int status, string response, bool isFiltered = false, ConsulRoute? route = null)
    {
        this.status = status;
        this.response = response;
        this.isFiltered = isFiltered;
        var http = new HttpClient(this) { BaseAddress = new Uri("http://consul-0:8500/") };
        Client = new ConsulClient(new AgentConnection("consul-0", route, _ => Task.FromResult(http), null));
    }

    public ConsulClient Client { get; }

    /// <summary>Other responses for some paths.</summary>
    public Dictionary<string, string> Responses { get; } = [];

    /// <summary>Other status codes for some paths.</summary>
    public Dictionary<string, int> Statuses { get; } = [];

    /// <summary>How many of the next requests for a path time out.</summary>
    public Dictionary<string, int> Timeouts { get; } = [];

    /// <summary>The agent's clock.</summary>
    public DateTimeOffset? Date { get; init; }

    /// <summary>The method and path of each request.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>The body of the last request.</summary>
    public string? Body { get; private set; }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Requests.Add($"{request.Method} {request.RequestUri!.PathAndQuery[1..]}");
        Body = request.Content is null ? null : await request.Content.ReadAsStringAsync(cancellationToken);
        string path = request.RequestUri.PathAndQuery[1..];
        if (Timeouts.GetValueOrDefault(path) > 0)
        {
            Timeouts[path]--;
            throw new TaskCanceledException();
        }

        var message = new HttpResponseMessage((System.Net.HttpStatusCode)Statuses.GetValueOrDefault(path, status))
        {
            Content = new StringContent(Responses.GetValueOrDefault(path, response)),
        };
        message.Headers.Date = Date;
        if (isFiltered)
        {
            message.Headers.Add("X-Consul-Results-Filtered-By-ACLs", "true");
        }

        return message;
    }
}
