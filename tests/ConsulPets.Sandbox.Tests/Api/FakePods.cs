using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Api;

/// <summary>Pods with one port and one log. Commands run on this machine.</summary>
internal sealed class FakePods : IPodRuntime, INodeFaults, IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public Channel<string> Log { get; } = Channel.CreateUnbounded<string>();

    /// <summary>Accepts the next connection to the Pods' port.</summary>
    public async Task<NetworkStream> AcceptAsync() => (await listener.AcceptTcpClientAsync()).GetStream();

    public void Listen() => listener.Start();

    public async Task<Stream> ConnectAsync(StoredObject pod, int port, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(
            listener.Server.IsBound ? listener.LocalEndpoint : new IPEndPoint(IPAddress.Loopback, 1),
            cancellationToken
        );
        return new NetworkStream(socket, ownsSocket: true);
    }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadLogAsync(
        StoredObject pod,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (string line in Log.Reader.ReadAllAsync(cancellationToken))
        {
            yield return Encoding.UTF8.GetBytes(line + "\n");
        }
    }

    public IPodCommand Start(StoredObject pod, string? container, IReadOnlyList<string> command) =>
        new ProcessCommand(
            Process.Start(
                new ProcessStartInfo(command[0], command.Skip(1))
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!
        );

    public bool Kill(string namespaceName, string pod) => false;

    public bool SetDisconnected(string namespaceName, string pod, bool isDisconnected) => pod == "consul-0";

    public bool SetStopped(string node, bool isStopped) => false;

    public void Dispose() => listener.Dispose();

    private sealed class ProcessCommand(Process process) : IPodCommand
    {
        public Stream Input => process.StandardInput.BaseStream;

        public Stream Output => process.StandardOutput.BaseStream;

        public Stream Error => process.StandardError.BaseStream;

        public Task<int> ExitCode { get; } = WaitForExitCodeAsync(process);

        public ValueTask DisposeAsync()
        {
            process.Kill();
            return ValueTask.CompletedTask;
        }

        private static async Task<int> WaitForExitCodeAsync(Process process)
        {
            await process.WaitForExitAsync();
            return process.ExitCode;
        }
    }
}
