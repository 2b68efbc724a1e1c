using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Consul's agents, through the API server's proxy, with TLS and the token of their set if it has them.
/// </summary>
public sealed partial class ClusterApi
{
    private readonly ConcurrentDictionary<string, (bool IsTls, string? Token)> securityBySet = new();
    private readonly ConcurrentBag<string> secretsRead = [];

    /// <summary>All secret values that the test read. The Secrets may have other values now.</summary>
    public IReadOnlyCollection<string> SecretsRead => secretsRead;

    /// <summary>
    /// Writes a key through the agent of a Pod, and returns whether Consul acknowledged it. A plain request has neither
    /// TLS nor a token.
    /// </summary>
    public bool TryPutKey(string pod, string key, string value = "x", bool isPlain = false)
    {
        try
        {
            (int code, string text) = SendToConsul(HttpMethod.Put, pod, $"kv/{key}", value, isPlain: isPlain);
            return code == 200 && text.Trim() == "true";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Writes a key, and retries during an election or if the set has a new token.</summary>
    public void PutKey(string pod, string key, string value = "x") => PutConsul(pod, $"kv/{key}", value);

    /// <summary>
    /// Returns the leader's IP address from the agent of a Pod, or null if the agent knows none or does not answer in
    /// time.
    /// </summary>
    public string? Leader(string pod, TimeSpan timeout)
    {
        if (TrySendToConsul(HttpMethod.Get, pod, "status/leader", timeout) is not { } response)
        {
            return null;
        }

        string address = response.GetString()!.Split(':')[0];
        return address.Length > 0 ? address : null;
    }

    /// <summary>
    /// Sends one request to the agent of a Pod, and returns the response, or null if it is empty, or if the request
    /// fails or takes too long.
    /// </summary>
    public JsonElement? TrySendToConsul(
        HttpMethod method,
        string pod,
        string path,
        TimeSpan timeout,
        string? body = null
    )
    {
        using var timeoutSource = new CancellationTokenSource(timeout);
        try
        {
            (int code, string text) = SendToConsul(method, pod, path, body, cancellationToken: timeoutSource.Token);
            return code == 200 && text.Length > 0 ? JsonDocument.Parse(text).RootElement : null;
        }
        catch (Exception exception)
            when (exception is HttpRequestException or OperationCanceledException
                || timeoutSource.IsCancellationRequested
            )
        {
            // If the time ends while the answer is read, HttpClient throws an ObjectDisposedException.
            return null;
        }
    }

    /// <summary>Returns whether a server answers in time, and is a voter in its own Raft configuration.</summary>
    public bool IsVoter(string pod, TimeSpan timeout)
    {
        using var timeoutSource = new CancellationTokenSource(timeout);
        try
        {
            (int code, string text) = SendToConsul(
                HttpMethod.Get,
                pod,
                "operator/raft/configuration?stale",
                cancellationToken: timeoutSource.Token
            );
            if (code != 200)
            {
                return false;
            }

            JsonElement peers = JsonDocument.Parse(text).RootElement.At("Servers");
            return peers
                .EnumerateArray()
                .Any(peer => peer.At("Node").GetString() == pod && peer.At("Voter").GetBoolean());
        }
        catch (Exception exception)
            when (exception is HttpRequestException or OperationCanceledException
                || timeoutSource.IsCancellationRequested
            )
        {
            return false;
        }
    }

    /// <summary>Returns the number of voters according to the leader, or null if the request fails.</summary>
    public int? TryCountVoters(string pod, bool isPlain)
    {
        try
        {
            (int code, string text) = SendToConsul(
                HttpMethod.Get,
                pod,
                "operator/raft/configuration",
                isPlain: isPlain
            );
            if (code != 200)
            {
                return null;
            }

            JsonElement peers = JsonDocument.Parse(text).RootElement.At("Servers");
            return peers.EnumerateArray().Count(static peer => peer.At("Voter").GetBoolean());
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>The keys below a prefix.</summary>
    public string[] Keys(string pod, string prefix) =>
        [.. GetConsul(pod, $"kv/{prefix}?keys").EnumerateArray().Select(static key => key.GetString()!)];

    /// <summary>Reads a path of Consul's HTTP API.</summary>
    public JsonElement GetConsul(string pod, string path) =>
        FindConsul(pod, path) ?? throw new InvalidOperationException($"{path} of {pod}: 404");

    /// <summary>The same for an item that can be missing.</summary>
    public JsonElement? FindConsul(string pod, string path)
    {
        (int Code, string Text) response = (0, string.Empty);

        // On a busy machine, an election can begin at any time.
        Wait.Until(
            () =>
            {
                response = SendToConsul(HttpMethod.Get, pod, path);
                return response.Code != 500;
            },
            () => $"{path} of {pod}: {response.Text}"
        );
        return response.Code switch
        {
            200 => JsonDocument.Parse(response.Text).RootElement,
            404 => null,
            _ => throw new InvalidOperationException($"{path} of {pod}: {response.Code} {response.Text}"),
        };
    }

    /// <summary>Returns the HTTP status of a request with a token. An empty token is the anonymous one.</summary>
    public int ConsulStatus(string pod, string path, string token) =>
        SendToConsul(HttpMethod.Get, pod, path, token: token).Code;

    /// <summary>
    /// Sends a body to a path of Consul's HTTP API until Consul accepts it, and returns the response. New servers and
    /// tokens take a moment.
    /// </summary>
    public string PutConsul(string pod, string path, string body, string? token = null)
    {
        (int Code, string Text) response = (0, string.Empty);
        Wait.Until(
            () =>
            {
                response = TryPutConsul(pod, path, body, token);
                return response.Code == 200;
            },
            () => $"{path} of {pod}: {response.Code} {response.Text}"
        );
        return response.Text;
    }

    /// <summary>Posts a body until Consul accepts it, and returns the response.</summary>
    public string PostConsul(string pod, string path, string body)
    {
        (int Code, string Text) response = (0, string.Empty);
        Wait.Until(
            () =>
            {
                response = SendToConsul(HttpMethod.Post, pod, path, body);
                return response.Code == 200;
            },
            () => $"{path} of {pod}: {response.Code} {response.Text}"
        );
        return response.Text;
    }

    /// <summary>
    /// Returns a new management token. If an election interrupts the response, the servers need the reset index for
    /// another one.
    /// </summary>
    public string BootstrapAcls(string[] pods)
    {
        (int Code, string Text) response = (0, string.Empty);
        Wait.Until(
            () =>
            {
                response = TryPutConsul(pods[0], "acl/bootstrap", string.Empty, string.Empty);
                if (Regex.Match(response.Text, @"(?<=reset index: )\d+") is { Success: true } index)
                {
                    Array.ForEach(pods, pod =>
                        Run(pod, "sh", "-c", $"echo {index} > /consul/data/acl-bootstrap-reset")
                    );
                }

                return response.Code == 200;
            },
            () => $"acl/bootstrap of {pods[0]}: {response.Code} {response.Text}"
        );
        return JsonDocument.Parse(response.Text).RootElement.At("SecretID").ToString();
    }

    /// <summary>The ACL token of a set of this module or of a Helm release, or null if it has none.</summary>
    public string? ConsulToken(string set)
    {
        string helmSecret = HelmRelease.GetSecretName(set, "bootstrap-acl-token");
        string? secret = Names("secrets").FirstOrDefault(name => name == $"{set}-token" || name == helmSecret);
        return secret is null ? null : Secret(secret, "token");
    }

    /// <summary>An entry of a Secret.</summary>
    public string Secret(string name, string entry)
    {
        string value = Encoding.UTF8.GetString(
            Get("secrets", name).GetProperty("data").GetProperty(entry).GetBytesFromBase64()
        );
        secretsRead.Add(value);
        return value;
    }

    private bool HasTls(string set) =>
        List("secrets")
            .Where(secret =>
                NameOf(secret) == $"{set}-server-secrets"
                || NameOf(secret) == HelmRelease.GetSecretName(set, "server-cert")
            )
            .Any(static secret => secret.GetProperty("data").TryGetProperty("tls.key", out _));

    private (int Code, string Text) SendToConsul(
        HttpMethod method,
        string pod,
        string path,
        string? body = null,
        string? token = null,
        bool isPlain = false,
        CancellationToken cancellationToken = default
    )
    {
        string set = pod[..pod.LastIndexOf('-')];
        (bool isTls, string? setToken) = isPlain
            ? default
            : securityBySet.GetOrAdd(set, name => (HasTls(name), ConsulToken(name)));
        string target = isTls ? $"https:{pod}:8501" : $"http:{pod}:8500";
        (int Code, string Text) response = SendUnchecked(
            method,
            $"{GetCollectionPath("pods")}/{target}/proxy/v1/{path}",
            body,
            "application/octet-stream",
            token ?? setToken,
            cancellationToken
        );
        if (response.Code is not (200 or 404))
        {
            // A set that was created again can have other secrets.
            securityBySet.TryRemove(set, out _);
        }

        return response;
    }

    private (int Code, string Text) TryPutConsul(string pod, string path, string body, string? token)
    {
        try
        {
            return SendToConsul(HttpMethod.Put, pod, path, body, token);
        }
        catch (HttpRequestException exception)
        {
            return (0, exception.Message);
        }
    }
}
