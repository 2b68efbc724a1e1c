using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The cleanup while the API server fails, and while entries change after the search.</summary>
public sealed class LeftoverFaultScenario
{
    private static readonly string[] Effects =
    [
        """ "effect": "status", "code": 404 """,
        """ "effect": "status", "code": 403 """,
        """ "effect": "status", "code": 500 """,
        """ "effect": "drop" """,
    ];

    [SandboxFact]
    public void Failed_reads_and_old_findings_remove_no_live_entry()
    {
        using var mesh = new MeshSet(TestCluster.NewSandbox(), "leftover-faults");
        mesh.AllowCleaning();
        mesh.Register("returns", uid: null);
        mesh.Register("replaced", "old");
        IReadOnlyList<PSObject> found = mesh.Find("-Kind Service").Output;
        Assert.Equal(2, found.Count);

        // One Pod returns before its registration. The other has a new registration, which only check-and-set notices.
        mesh.CreatePod("returns");
        mesh.CreatePod("replaced");
        mesh.Register("replaced", mesh.Api.PodUids()["replaced"]);
        string[] kept = mesh.Instances();
        Assert.Equal(
            ["MemberNotStale", "MemberNotStale"],
            Remove().Errors.Select(static error => error.FullyQualifiedErrorId.Split(',')[0])
        );

        using var churn = new PodChurn(mesh);
        foreach (string effect in Effects)
        {
            // Each round fails a later list: of the set's Pods, of all Pods in an observation, or of one Pod before its
            // removal.
            foreach (int skip in (int[])[0, 1, 2, 3])
            {
                Assert.Empty(WithFault("pods", effect, skip, Remove).Output);
            }

            Assert.NotEmpty(WithFault("nodes", effect, 0, () => mesh.Clean("-Kind All -SingleCluster")).Errors);
            foreach (int skip in (int[])[1, 3, 7])
            {
                Assert.NotEmpty(
                    WithFault("pods", effect, skip, () => mesh.Clean("-Kind Service, Node -SingleCluster")).Errors
                );
            }
        }

        kept = [.. kept, .. churn.Stop()];
        Assert.Empty(mesh.Clean("-Kind All -SingleCluster").Errors);
        Assert.Equal(kept.Order(), mesh.Instances());

        ShellResult WithFault(string resource, string effect, int skip, Func<ShellResult> run)
        {
            // Each dead entry costs one more list, so the command reaches the last fault even if no other Pod has died.
            Array.ForEach(["gone-1", "gone-2", "gone-3", "gone-4"], pod => mesh.Register(pod, "old"));
            mesh.Api.AddFault($$"""{ "verb": "list", "resource": "{{resource}}", "skip": {{skip}}, {{effect}} }""");
            try
            {
                return run();
            }
            finally
            {
                mesh.Api.RemoveFaults();
            }
        }

        ShellResult Remove() => mesh.Run("$found | Remove-StalePet -PassThru", null, ("found", found));
    }
}
