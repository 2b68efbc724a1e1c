using System.Net.WebSockets;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Opens port-forwards to a Pod through the API server, as kubectl does, but without a local port that others on this
/// computer could use.
/// </summary>
/// <remarks>
/// One WebSocket is one TCP connection in the Pod. The newer subprotocol <c>SPDY/3.1+portforward.k8s.io</c> (Kubernetes
/// 1.30, KEP-4006) has no advantage here. The account needs the verb <c>get</c> on <c>pods/portforward</c>, and since
/// Kubernetes 1.35 also <c>create</c> (feature gate AuthorizePodWebsocketUpgradeCreatePermission).
/// </remarks>
/// <param name="openConnection">
/// Returns a current connection to the API server, because its token can expire between two port-forwards.
/// </param>
internal sealed class PodPort(
    Func<CancellationToken, Task<KubernetesConnection>> openConnection,
    string namespaceName,
    string pod,
    int port
)
{
    /// <summary>Opens a connection. If nothing listens in the Pod, only the first read fails.</summary>
    public async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        KubernetesConnection connection = await openConnection(cancellationToken);
        try
        {
            string query = FormattableString.Invariant($"ports={port}");
            ClientWebSocket socket = await PodSocket.ConnectAsync(
                connection,
                namespaceName,
                pod,
                "portforward",
                query,
                cancellationToken
            );
            return new PodPortStream(socket, pod);
        }
        catch (WebSocketException exception)
        {
            throw PodPortStream.CreateUnreachableError(
                pod,
                exception.InnerException?.Message ?? exception.Message,
                exception
            );
        }
    }
}
