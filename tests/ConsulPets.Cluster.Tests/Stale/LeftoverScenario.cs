using System.Management.Automation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Cluster.Tests;

/// <summary>What dead Pods leave in Consul, with the role in cleaner.yaml and the documented policy.</summary>
public sealed class LeftoverScenario
{
    private const int Alive = 1;
    private const int Failed = 4;

    private static readonly string Hiding = MeshSet.Policy + """service_prefix "hidden" { policy = "deny" }""";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Cleanup_removes_each_dead_entry_and_no_live_one(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "leftovers");
        (string agent, string lostAgent) = ($"{mesh.Namespace.Name}-live", $"{mesh.Namespace.Name}-lost");
        mesh.CreateClient(agent);
        mesh.CreateClient(lostAgent);
        (string cleaner, string hiding) = (mesh.CreateToken(MeshSet.Policy), mesh.CreateToken(Hiding));
        mesh.PutAuthMethod("k8s");
        string youngToken = mesh.LogIn("k8s", "gone");
        string[] hidden = mesh.Register("gone", "old", service: "hidden");
        string[] east = mesh.Register("in-east", "east", node: "east-1");
        string[] kept = [agent, RegisterAsCatalogSync(mesh)];
        Wait.Until(
            () => mesh.Instances() is var all && all.Contains(agent) && all.Contains(lostAgent),
            "the clients do not register their services"
        );
        mesh.Api.KillPods(lostAgent);

        MissingPermissionsAreNamed(mesh);

        mesh.CreatePod("ending", "finalizers: [consulpets.io/test]");
        try
        {
            kept = [.. kept, .. mesh.Register("ending", mesh.Api.PodUids()["ending"])];
            mesh.Api.Delete("pods", "ending");
            using var churn = new PodChurn(mesh);
            int removed = 0;
            Wait.Until(
                () => (removed += Removed(mesh.Clean("-Kind All", hiding)).Length) >= 6 && churn.HasDeleted(12),
                "the loop removes nothing"
            );
            kept = [.. kept, .. churn.Stop()];

            ShellResult last = mesh.Clean("-Kind All", hiding);
            Assert.Empty(last.Errors);
            Assert.Contains(last.Warnings, static warning =>
                warning.Contains("-SingleCluster", StringComparison.Ordinal)
            );
            Assert.Equal(kept.Concat([lostAgent, .. hidden, .. east]).Order(), mesh.Instances());

            Assert.Empty(mesh.Find(string.Empty).Output);
            Assert.Equal([$"Service {hidden[0]}"], Removed(mesh.Clean("-Kind All", cleaner)));

            // The second cluster ends. Its node stays while it has an instance that the token cannot see.
            hidden = mesh.Register("in-east", "east", node: "east-1", service: "hidden");
            Wait.Until(() => mesh.FindMemberStatus(lostAgent) == Failed, "the client does not fail");
            Assert.Equal(
                [$"Service {east[0]}", $"Client {lostAgent}"],
                Removed(mesh.Clean("-Kind All -SingleCluster", hiding))
            );
            Assert.Empty(hidden.Except(mesh.Instances()));
            Assert.Equal(
                [$"Service {hidden[0]}", "Node east-1-virtual"],
                Removed(mesh.Clean("-Kind All -SingleCluster"))
            );

            Wait.Until(() => !mesh.Nodes().Contains(lostAgent), "the client's node stays");
            Assert.Equal(kept.Order(), mesh.Instances());
            Assert.DoesNotContain("east-1-virtual", mesh.Nodes());
            Assert.Equal((Alive, null), (mesh.FindMemberStatus(agent), mesh.FindMemberStatus(lostAgent)));
        }
        finally
        {
            mesh.Api.Patch("pods", "ending", """{"metadata":{"finalizers":null}}""");
        }

        Assert.Contains(youngToken, mesh.Accessors());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Old_tokens_of_dead_Pods_are_removed_unless_another_cluster_has_their_auth_method(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "tokens");
        mesh.AllowCleaning();
        Array.ForEach(["k8s", "east", "west"], method => mesh.PutAuthMethod(method));
        mesh.CreatePod("web");
        Array.ForEach(["east", "west"], method => mesh.LogIn(method, "gone"));
        mesh.LogIn("k8s", "web");
        mesh.LogIn("k8s", "web", mesh.Api.PodUids()["web"]);
        mesh.LogIn("k8s", string.Empty);
        string[] dead = [mesh.LogIn("k8s", "gone"), mesh.LogIn("k8s", "web", "old")];
        string reused = mesh.LogIn("k8s", "db-0");

        // Nothing logs in after this, so Consul never connects to these hosts.
        mesh.PutAuthMethod("east", host: "https://east.invalid:6443");
        mesh.PutAuthMethod("west", ca: OtherCA());
        string cleaner = mesh.CreateToken(MeshSet.Policy);
        string reader = mesh.CreateToken(MeshSet.Policy.Replace("write", "read", StringComparison.Ordinal));

        IReadOnlyList<PSObject> found = [];
        Wait.Until(
            () =>
                (found = mesh.Find("-Kind Token -SingleCluster", reader).Output).Any(item =>
                    item.Text("Name") == reused
                ),
            "no token is stale"
        );
        Assert.Equal(dead.Append(reused).Order(), found.Select(static item => item.Text("Name")).Order());
        mesh.LogIn("k8s", "gone");
        mesh.CreatePod("db-0");
        string[] before = mesh.Accessors();

        const string Remove = "$found | Remove-StalePet @acl -PassThru";
        Assert.Contains(
            "acl:write",
            mesh.Run(Remove, reader, ("found", found))
                .Errors.Select(Advice)
                .First(text => text.Contains("-Token", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        ShellResult result = mesh.Run(Remove, cleaner, ("found", found));
        Assert.Equal(("MemberNotStale", 2), (result.ErrorId, result.Output.Count));
        Assert.Empty(mesh.Run(Remove, cleaner, ("found", found)).Output);
        Assert.Empty(Removed(mesh.Clean("-Kind All -SingleCluster", cleaner)));
        Assert.Equal(before.Except(dead).Order(), mesh.Accessors().Order());
    }

    private static void MissingPermissionsAreNamed(MeshSet mesh)
    {
        ShellResult forbidden = mesh.Clean("-Kind All");
        Assert.Equal(("KubernetesForbidden", 0), (forbidden.ErrorId, forbidden.Output.Count));
        Assert.Matches("(?s)list.*nodes.*cleaner.yaml", Advice(forbidden.Errors[0]));
        mesh.AllowCleaning();

        // Without the right for tokens, the other kinds are still found.
        string reading = MeshSet.Policy.Replace("write", "read", StringComparison.Ordinal);
        ShellResult found = mesh.Find(
            "-Kind All",
            mesh.CreateToken(reading.Replace("acl = \"read\"", string.Empty, StringComparison.Ordinal))
        );
        Assert.Contains("acl:read", Advice(Assert.Single(found.Errors)), StringComparison.Ordinal);
        ShellResult denied = mesh.Run(
            "$found | Remove-StalePet @acl",
            mesh.CreateToken(reading),
            ("found", Assert.Single(found.Output))
        );
        Assert.Contains("service:write", Advice(Assert.Single(denied.Errors)), StringComparison.Ordinal);
    }

    // A Pod can return between the search and the removal.
    private static string[] Removed(ShellResult result)
    {
        Assert.Empty(
            result
                .Errors.Where(static error =>
                    !error.FullyQualifiedErrorId.StartsWith("MemberNotStale", StringComparison.Ordinal)
                )
                .Select(Advice)
        );
        return [.. result.Output.Select(static item => $"{item.Text("Kind")} {item.Text("Name")}")];
    }

    private static string Advice(ErrorRecord error) => $"{error} {error.ErrorDetails?.RecommendedAction}";

    private static string RegisterAsCatalogSync(MeshSet mesh)
    {
        var meta = new Dictionary<string, string>
        {
            ["external-source"] = "kubernetes",
            ["external-k8s-ns"] = mesh.Namespace.Name,
            ["external-k8s-ref-kind"] = "Pod",
            ["external-k8s-ref-name"] = "gone",
        };
        var service = new
        {
            ID = "synced",
            Service = "synced",
            Tags = (string[])["k8s"],
            Meta = meta,
        };
        mesh.Put(
            "catalog/register",
            new
            {
                Node = "k8s-sync",
                Address = "127.0.0.1",
                NodeMeta = meta.Take(1).ToDictionary(),
                Service = service,
            }
        );
        return service.ID;
    }

    private static string OtherCA()
    {
        using var key = ECDsa.Create();
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=west",
            key,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        return certificate.ExportCertificatePem();
    }
}
