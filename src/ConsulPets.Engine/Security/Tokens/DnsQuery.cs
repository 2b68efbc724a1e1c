using System.Buffers.Binary;
using System.Text;

namespace ConsulPets.Engine.Security;

/// <summary>Asks a server for the address of the service <c>consul</c>, over TCP through a port-forward.</summary>
internal static class DnsQuery
{
    // RFC 1035, section 4.1. A query has an ID, no flags, and one question, for the type SRV in the class IN.
    private static readonly byte[] Header = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    private static readonly byte[] QuestionEnd = [0, 0, 33, 0, 1];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether the response has an answer. Without permissions, it has none.</summary>
    public static async Task<bool> IsAnsweredAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        ObservedPod pod,
        DnsSettings settings,
        CancellationToken cancellationToken
    )
    {
        string[] labels = $"consul.service.{settings.Domain}".Split('.', StringSplitOptions.RemoveEmptyEntries);
        byte[] query = [0, 0, .. Header, .. labels.SelectMany(EncodeLabel), .. QuestionEnd];
        BinaryPrimitives.WriteUInt16BigEndian(query, (ushort)(query.Length - 2));
        byte[] response = new byte[2 + Header.Length];
        var port = new PodPort(
            _ => Task.FromResult(cluster.Api.Connection),
            workload.Namespace,
            pod.Name,
            settings.Port
        );
        ObservedFailure? failure = await TolerantRead.CatchFailureAsync(
            async timeoutToken =>
            {
                await using Stream stream = await port.ConnectAsync(timeoutToken);
                await stream.WriteAsync(query, timeoutToken);
                await stream.ReadExactlyAsync(response, timeoutToken);
            },
            Timeout,
            cancellationToken
        );
        if (failure is not null)
        {
            string message = $"Cannot send a DNS query to '{pod.Name}'. {failure.Message}";
            throw new ConsulPetsException(failure.ErrorId, message, failure.Advice, pod.Name);
        }

        int answers = BinaryPrimitives.ReadUInt16BigEndian(response.AsSpan(8));
        return answers > 0;
    }

    private static byte[] EncodeLabel(string label) => [(byte)label.Length, .. Encoding.ASCII.GetBytes(label)];
}
