using System.Net;
using System.Net.Sockets;
using static ConsulPets.Cluster.Tests.CraftedSnapshot;

namespace ConsulPets.Cluster.Tests;

public sealed class TemporaryServerScenario
{
    private const byte Root = 13;
    private const byte CAConfiguration = 15;
    private const byte True = 0xC3;

    /// <summary>
    /// No proxy applies to a loopback address. The set runs without a mesh, so only a temporary server can connect to
    /// the listener.
    /// </summary>
    [SandboxFact]
    public async Task Temporary_servers_do_not_connect_to_the_Vault_of_a_snapshot()
    {
        using var vault = new TcpListener(IPAddress.Loopback, 0);
        vault.Start();
        Task<bool> isContacted = ListenAsync(vault);
        using var ns = new TestNamespace(ClusterKind.Sandbox, "vault");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap(
            "consul",
            "-Replicas 1 -ServerConfig @{ connect = @{ enabled = $false }; performance = @{ raft_multiplier = 1 } }"
        );
        string file = shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube").Text("Path");
        byte[] settings = Map(
            ("Address", Text($"http://{vault.LocalEndpoint}")),
            ("Token", Text("of-the-test")),
            ("RootPKIPath", Text("root")),
            ("IntermediatePKIPath", Text("intermediate"))
        );
        byte[] root = Map(("ID", Text("root")), ("Active", [True]));
        byte[] configuration = Map(
            ("ClusterID", Text($"{Guid.NewGuid()}")),
            ("Provider", Text("vault")),
            ("Config", settings)
        );
        await File.WriteAllBytesAsync(file, Extend(file, [Root, .. root, CAConfiguration, .. configuration]));

        ShellResult restore = shell.Run($"Restore-ConsulSnapshot '{file}' consul @kube -PreviousPath '{ns.Folder}'");
        ShellResult upgrade = shell.Run("Test-ConsulUpgrade consul @kube -Image $other");

        vault.Stop();
        Assert.False(await isContacted, "A temporary server has connected to Vault.");
        Assert.Empty(restore.Errors);
        Assert.Equal(["Passed"], upgrade.Output.Select(static check => check.Text("Result")).Distinct());
        Assert.Contains("without the service mesh", upgrade.Output[^1].Text("Detail"), StringComparison.Ordinal);
    }

    // After the first connection, the others are refused, so that a server does not wait for a response.
    private static async Task<bool> ListenAsync(TcpListener listener)
    {
        try
        {
            using Socket connection = await listener.AcceptSocketAsync().ConfigureAwait(false);
            listener.Stop();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
