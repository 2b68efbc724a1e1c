using System.Net;
using System.Net.WebSockets;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Opens the WebSocket of a port-forward or a command in a Pod. Each of its messages starts with a channel number.
/// Every supported version of Kubernetes serves this subprotocol.
/// </summary>
internal static class PodSocket
{
    private const string Protocol = "v4.channel.k8s.io";
    private static readonly TimeSpan UpgradeTimeout = TimeSpan.FromSeconds(10);

    /// <param name="subresource">The subresource of the Pod, for example <c>portforward</c>.</param>
    /// <exception cref="WebSocketException">The API server refused the upgrade without a reason.</exception>
    public static async Task<ClientWebSocket> ConnectAsync(
        KubernetesConnection connection,
        string namespaceName,
        string pod,
        string subresource,
        string query,
        CancellationToken cancellationToken
    )
    {
        var address = new UriBuilder(
            new Uri(connection.Server, $"{KubernetesResource.Pods.Path(namespaceName, pod)}/{subresource}?{query}")
        )
        {
            Scheme = connection.Server.Scheme == Uri.UriSchemeHttps ? Uri.UriSchemeWss : Uri.UriSchemeWs,
        };
        var socket = new ClientWebSocket();
        try
        {
            socket.Options.AddSubProtocol(Protocol);
            using var invoker = new HttpMessageInvoker(
                new UpgradeHandler(connection, new KubernetesCall("get", $"pods/{subresource}", namespaceName, pod))
            );
            await socket.ConnectAsync(address.Uri, invoker, cancellationToken);
            return socket;
        }
        catch (WebSocketException exception) when (exception.InnerException is ConsulPetsException refusal)
        {
            socket.Dispose();
            throw refusal;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // ClientWebSocket would discard the Status object that says why the API server refused the upgrade.
    private sealed class UpgradeHandler(KubernetesConnection connection, KubernetesCall call) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            HttpResponseMessage response = await connection.SendAsync(request, UpgradeTimeout, cancellationToken);
            if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
            {
                return response;
            }

            using (response)
            {
                string body = await response.Content.ReadAsStringAsync(cancellationToken);
                throw KubernetesErrors.FromStatus(connection, call, response.StatusCode, body);
            }
        }
    }
}
