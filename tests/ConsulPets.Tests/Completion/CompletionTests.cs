using System.Diagnostics;
using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Completion;

/// <summary>Tab completion.</summary>
public sealed class CompletionTests : FakeShellTest
{
    [Theory]
    [InlineData("Get-ConsulPetSet -KubeConfig '{0}' co", "consul")]
    [InlineData("Wait-ConsulPetSet -KubeConfig '{0}' ", "consul")]
    [InlineData("Get-ConsulPet -KubeConfig '{0}' -PetSet ", "consul")]
    [InlineData("Restart-ConsulPet -KubeConfig '{0}' consul-", "consul-0,consul-1,consul-2")]
    [InlineData("Get-ConsulPet -KubeConfig '{0}' -PetSet consul -Name consul-2", "consul-2")]
    [InlineData("Get-ConsulPetSet -KubeConfig '{0}' -Namespace de", "default")]
    [InlineData("Get-ConsulPetSet -KubeConfig '{0}' -Context f", "fake")]
    [InlineData("Test-ConsulPetSet -KubeConfig '{0}' -Name co", "consul")]
    [InlineData("New-ConsulPetSet -KubeConfig '{0}' other -StorageClass ", "standard")]
    [InlineData("Move-ConsulLeader -KubeConfig '{0}' consul -To ", "consul-0,consul-1,consul-2")]
    [InlineData("Get-ConsulPetSet -KubeConfig '{0}' none", "")]
    public void Names_are_completed_from_the_cluster(string line, string expected)
    {
        string typed = string.Format(System.Globalization.CultureInfo.InvariantCulture, line, Server.KubeConfig);
        AssertCompletes(Shell, typed, expected.Split(',', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public void Names_are_completed_from_the_cluster_of_the_session()
    {
        Shell.Ok("Connect-ConsulPetSet consul @kube");
        AssertCompletes(Shell, "Restart-ConsulPet consul-1", "consul-1");
    }

    [Fact]
    public void Completion_gives_up_after_half_a_second_and_caches_the_result()
    {
        var never = new TaskCompletionSource();
        Server.Delay("GET", ".*", never.Task);
        string line = $"Get-ConsulPetSet -KubeConfig '{Server.KubeConfig}' co";
        Complete(Shell, "Get-ConsulPetSet -KubeConfig /none/such co"); // What is compiled and loaded once is not what is measured.
        long started = Stopwatch.GetTimestamp();
        Assert.Empty(Complete(Shell, line));
        TimeSpan took = Stopwatch.GetElapsedTime(started);
        Assert.True(took < TimeSpan.FromMilliseconds(900), $"it took {took}");
        int asked = Server.Requests.Count;
        Assert.Empty(Complete(Shell, line));
        Assert.Equal(asked, Server.Requests.Count);
        never.SetResult();
    }

    [Fact]
    public void IDs_of_lost_peers_are_completed()
    {
        Set.AddLostPeer();
        AssertCompletes(Shell, $"Remove-ConsulRaftPeer -KubeConfig '{Server.KubeConfig}' ", FakePetSet.LostPeer);
    }

    // On a busy machine, the first answer can be too late for the first attempt.
    private static void AssertCompletes(Shell shell, string line, params string[] expected)
    {
        string[] completed = [];
        SpinWait.SpinUntil(() => (completed = Complete(shell, line)).Length > 0 || expected.Length == 0, TimeSpan.FromSeconds(10));
        Assert.Equal(expected, completed);
    }

    private static string[] Complete(Shell shell, string line)
    {
        using PowerShell engine = shell.Create(string.Empty);
        engine.Commands.Clear();
        return
        [
            .. CommandCompletion
                .CompleteInput(line, line.Length, null, engine)
                .CompletionMatches.Where(static match => match.ResultType == CompletionResultType.ParameterValue)
                .Select(static match => match.CompletionText),
        ];
    }
}
