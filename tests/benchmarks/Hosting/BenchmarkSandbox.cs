using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using k8s;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>A sandbox in its own process, and a client for it.</summary>
internal sealed class BenchmarkSandbox : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private readonly Process process;
    private readonly k8s.Kubernetes client;

    private BenchmarkSandbox(Process process, string kubeConfig)
    {
        this.process = process;
        KubeConfig = kubeConfig;
        client = new k8s.Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(kubeConfig));
    }

    public string KubeConfig { get; }

    public double MemoryMebibytes
    {
        get
        {
            process.Refresh();
            return process.WorkingSet64 / 1048576.0;
        }
    }

    public static async Task<BenchmarkSandbox> StartAsync()
    {
        string folder = Directory
            .CreateDirectory(Path.Combine(Settings.TempFolder, Guid.NewGuid().ToString("N")))
            .FullName;
        Process process = Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [Settings.Sandbox, "start", "--quiet", "--until-input-ends", "--folder", folder]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        using var deadline = new CancellationTokenSource(Timeout);
        string kubeConfig = await process.StandardOutput.ReadLineAsync(deadline.Token)
            ?? throw new InvalidOperationException("The sandbox did not start.");
        return new BenchmarkSandbox(process, kubeConfig);
    }

    public async Task<JsonElement> GetAsync(string path)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, CancellationToken.None);
        using JsonDocument document = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync());
        return document.RootElement.Clone();
    }

    /// <summary>Reads a path, and returns the number of bytes.</summary>
    public async Task<int> ReadAsync(string path)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, CancellationToken.None);
        return (await response.Content.ReadAsByteArrayAsync()).Length;
    }

    public async Task<JsonElement> CreateAsync(string path, string json)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, path, json, CancellationToken.None);
        return JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsByteArrayAsync());
    }

    public async Task PutAsync(string path, string json) =>
        (await SendAsync(HttpMethod.Put, path, json, CancellationToken.None)).Dispose();

    public async Task DeleteAsync(string path) =>
        (await SendAsync(HttpMethod.Delete, path, null, CancellationToken.None)).Dispose();

    /// <summary>Reads a watch until an event matches.</summary>
    public async Task WatchAsync(string path, Func<JsonElement, bool> isMatch)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, deadline.Token);
        using Stream stream = await response.Content.ReadAsStreamAsync(deadline.Token);
        using var reader = new StreamReader(stream);
        while (await reader.ReadLineAsync(deadline.Token) is { } line)
        {
            using JsonDocument document = JsonDocument.Parse(line);
            if (isMatch(document.RootElement))
            {
                return;
            }
        }

        throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"The watch of {path} ended."));
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        process.StandardInput.Close();
        using var deadline = new CancellationTokenSource(Timeout);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }

            process.Dispose();
        }
    }

    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        string? json,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(client.BaseUri, path));
        if (json is not null)
        {
            request.Content = new StringContent(json, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        }

        await client.Credentials.ProcessHttpRequestAsync(request, cancellationToken);
        HttpResponseMessage response = await client.HttpClient.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            cancellationToken
        );
        response.EnsureSuccessStatusCode();
        return response;
    }
}
