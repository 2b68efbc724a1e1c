using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class SessionScenario
{
    [Scenario(ClusterKind.Real)]
    public void Account_without_rights_for_the_proxy_uses_a_port_forward(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "forward");
        using (Shell owner = ns.Shell())
        {
            SetMode.AllowUnsecuredSets(owner);
            owner.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        }

        using Shell shell = ns.NewShell(ns.KubeConfigOf("forwarder"));
        ns.Api.Create(Rights(ns, "forwarder", "pods/portforward"));
        Assert.Equal("consul-0", shell.One("Get-ConsulMember -PetSet consul @kube").Text("Name"));
        shell.Ok("Connect-ConsulPetSet consul @kube; Disconnect-ConsulPetSet");
        AssertForbidden(shell.Run("Connect-ConsulPetSet consul @kube -Via ApiProxy"), "pods/proxy");

        PSObject session = shell.One("Connect-ConsulPetSet consul @kube -Via PortForward");
        Assert.Equal(("PortForward", "consul-0"), (session.Text("Via"), session.Text("Pet")));
        Assert.Equal("consul-0", shell.One("Get-ConsulMember").Text("Name"));
        Assert.Equal("Leader", shell.One("Get-ConsulPet").Text("RaftRole"));
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet -TimeoutSeconds 300").Text("Status"));
        Assert.Equal("consul", shell.One("Get-ConsulPetSet consul @kube").Text("Name"));
        shell.Ok("Disconnect-ConsulPetSet");

        using Shell stranger = ns.NewShell(ns.KubeConfigOf("stranger"));
        ns.Api.Create(Rights(ns, "stranger", "pods/log"));
        AssertForbidden(stranger.Run("Connect-ConsulPetSet consul @kube -Via PortForward"), "pods/portforward");
    }

    /// <summary>The tests run in the network of the Pods on both clusters.</summary>
    [Scenario(ClusterKind.Real)]
    public void Direct_session_survives_the_loss_of_its_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "direct");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        string server = shell.One("Connect-ConsulPetSet consul @kube -Via Direct").Text("Pet");
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.KillPods(server);
        Assert.Equal(
            ["consul-0", "consul-1", "consul-2"],
            shell.Ok("Get-ConsulMember").Output.Select(static member => member.Text("Name"))
        );
        Wait.Until(
            () => ns.Api.PodUids().GetValueOrDefault(server, uids[server]) != uids[server],
            "the server does not return"
        );
        shell.WaitUntilStable();
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet").Text("Status"));
    }

    /// <summary>The Engine's tests count the connections.</summary>
    [Scenario(ClusterKind.Sandbox)]
    public void Session_is_shared_and_survives_the_loss_of_its_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "shared");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        shell.Ok("Get-ConsulSession | Disconnect-ConsulPetSet");
        PSObject session = shell.One("Connect-ConsulPetSet consul @kube -Via PortForward");
        string server = session.Text("Pet");
        Dictionary<string, string> uids = ns.Api.PodUids();

        Shell[] shells = [.. Enumerable.Range(0, 10).Select(_ => ns.Shell())];
        PowerShell[] requests =
        [
            .. shells.Select(otherShell =>
                otherShell.Create(
                    "1..20 | ForEach-Object { $null = Get-ConsulRaftPeer -Session $session; $_ }",
                    ("session", session)
                )
            ),
        ];
        PSDataCollection<PSObject>[] outputs = [.. requests.Select(static _ => new PSDataCollection<PSObject>())];
        IAsyncResult[] running =
        [
            .. requests.Zip(outputs, static (request, output) => request.BeginInvoke<PSObject, PSObject>(null, output)),
        ];
        Wait.Until(() => outputs.Sum(static output => output.Count) > 50, "the requests do not continue");
        ns.Api.KillPods(server);
        Assert.All(running, static run =>
            Assert.True(run.AsyncWaitHandle.WaitOne(Wait.Timeout), "the requests do not end")
        );
        Assert.All(requests, static request => Assert.Empty(request.Streams.Error));
        Assert.All(outputs, static output => Assert.Equal(20, output.Count));
        Array.ForEach(requests, static request => request.Dispose());
        Array.ForEach(shells, static otherShell => otherShell.Dispose());

        // The session leaves the replaced server as soon as gossip knows its new address: of all servers, the youngest
        // is asked last.
        Wait.Until(
            () => ns.Api.PodUids().GetValueOrDefault(server, uids[server]) != uids[server],
            "the server does not return"
        );
        shell.WaitUntilStable();
        Wait.Until(
            () => shell.One("$null = Get-ConsulMember; Get-ConsulSession").Text("Pet") != server,
            "the session stays with the lost server"
        );

        shell.Ok("Disconnect-ConsulPetSet");
        Assert.Equal("SessionClosed", shell.Run("Get-ConsulMember -Session $session", ("session", session)).ErrorId);
    }

    private static void AssertForbidden(ShellResult result, string resource)
    {
        Assert.Equal("KubernetesForbidden", result.ErrorId);
        Assert.Contains(resource, result.Errors[0].Exception.Message, StringComparison.Ordinal);
    }

    private static string Rights(TestNamespace ns, string account, string resource) =>
        $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: {{account}} }
            rules:
            - { apiGroups: [apps], resources: [statefulsets, daemonsets], verbs: [get, list, watch] }
            - { apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [get, list, watch] }
            - { apiGroups: [""], resources: [{{resource}}], verbs: [get, create] }
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: {{account}} }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{account}} }
            subjects: [{ kind: ServiceAccount, name: {{account}}, namespace: {{ns.Name}} }]
            """;
}
