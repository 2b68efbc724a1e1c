using System.Diagnostics;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>A headless Chromium, controlled through the WebDriver protocol.</summary>
internal sealed class Chromium : IDisposable
{
    private const string ElementKey = "element-6066-11e4-a52e-4f735466cecf";

    private readonly Process driver;
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Wait.Timeout };
    private string? session;

    public Chromium(string folder)
    {
        int port = Background.FreePort();
        driver = Process.Start(Background.CreateStartInfo("chromedriver", folder, ["chromedriver", $"--port={port}"]))!;
        http.BaseAddress = new Uri($"http://127.0.0.1:{port}/");
    }

    public static string? SkipReason =>
        $"{Environment.GetEnvironmentVariable("PATH")}"
            .Split(Path.PathSeparator)
            .Any(static folder => File.Exists(Path.Combine(folder, "chromedriver")))
            ? null
            : "needs Chromium and chromedriver";

    /// <summary>The visible text of the page.</summary>
    public string Text
    {
        get
        {
            var command = new { script = "return document.body.innerText", args = Array.Empty<int>() };
            return $"{Send($"{session}/execute/sync", command)}";
        }
    }

    public void Open(string url)
    {
        session ??= StartSession();
        Send($"{session}/url", new { url });
    }

    /// <summary>Types into the first element that an XPath selects, as soon as there is one.</summary>
    public void Type(string path, string text) => Send($"{Find(path)}/value", new { text });

    public void Click(string path) => Send($"{Find(path)}/click", new { });

    public byte[] TakeScreenshot() => Send($"{session}/screenshot", null).GetBytesFromBase64();

    public void Dispose()
    {
        try
        {
            if (session is not null)
            {
                using var request = new HttpRequestMessage(HttpMethod.Delete, session);
                http.Send(request).Dispose();
            }
        }
        finally
        {
            driver.Kill(entireProcessTree: true);
            driver.Dispose();
            http.Dispose();
        }
    }

    private string StartSession()
    {
        Wait.Until(() => Background.IsListening(http.BaseAddress!.Port), "chromedriver does not start");
        List<string> args =
        [
            "--headless",
            "--window-size=1280,720",
            "--disable-gpu",
            "--disable-quic",
            "--disable-background-networking",
            "--disable-component-update",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
        ];
        if (Environment.IsPrivilegedProcess)
        {
            args.Add("--no-sandbox");
        }

        var alwaysMatch = new Dictionary<string, object>
        {
            ["goog:chromeOptions"] = new { args },
            ["timeouts"] = new { @implicit = 60_000 },
        };
        return $"session/{Send("session", new { capabilities = new { alwaysMatch } }).At("sessionId")}";
    }

    private string Find(string path)
    {
        JsonElement element = Send($"{session}/element", new { @using = "xpath", value = path });
        return $"{session}/element/{element.GetProperty(ElementKey)}";
    }

    // The driver accepts no chunked body.
    private JsonElement Send(string path, object? body)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = body is null ? null : new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8);
        using HttpResponseMessage response = http.Send(request);
        JsonElement result = response.Content.ReadFromJsonAsync<JsonElement>().GetAwaiter().GetResult().At("value");
        Assert.True(response.IsSuccessStatusCode, $"{path}: {result}");
        return result;
    }
}
