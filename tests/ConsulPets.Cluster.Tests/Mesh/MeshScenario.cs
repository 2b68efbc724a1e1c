using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The real control plane of consul-k8s. After each change, only the printed or documented commands heal the mesh.
/// </summary>
public sealed class MeshScenario(ITestOutputHelper output)
{
    private const string Save = "Save-ConsulSnapshot consul-server $file -Force";
    private const string Restore = "Restore-ConsulSnapshot $file -PetSet consul-server -SkipTest";
    private const string Rotate = "Update-ConsulCA consul-server";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Mesh_survives_restores_of_entries_and_all_data_and_a_rotation(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "chart");
        using var mesh = new ChartMesh(ns, output);
        mesh.Install();
        mesh.Run(Save);
        RestoreEntries(mesh);

        // The rotation also makes each Pod younger than the snapshot.
        RotateCA(mesh);
        RestoreAll(mesh, ns);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Lost_release_is_rebuilt_and_a_rollout_raises_no_alarm(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "chart");
        using var mesh = new ChartMesh(ns, output);
        mesh.Install();
        mesh.Run(Save);
        mesh.Remove();
        mesh.Install();
        Assert.Matches("cannot log in", Plan(mesh));
        mesh.RunPrintedCommands(mesh.Run(Restore));
        mesh.AssertWorks();

        // A check takes longer than a rollout, so one rollout follows another.
        using var stop = new CancellationTokenSource();
        var rolling = new Thread(() =>
        {
            while (!stop.IsCancellationRequested && Record.Exception(mesh.ReplaceWeb) is null) { }
        });
        rolling.Start();
        try
        {
            Assert.All(Enumerable.Range(0, 20), _ => AssertCheck(mesh.Shell, "Passed", "^Found no fault"));
            Assert.True(rolling.IsAlive, "a rollout has failed");
        }
        finally
        {
            stop.Cancel();
            rolling.Join();
        }
    }

    private static void RestoreEntries(ChartMesh mesh)
    {
        mesh.SetIntentionAction("deny");
        mesh.KubectlInApps("delete serviceintentions to-db");
        mesh.Shell.Set("resourceNamespace", mesh.Apps);
        mesh.RunPrintedCommands(
            mesh.Run(
                "Compare-ConsulSnapshot $file -PetSet consul-server | Where-Object Kind -eq Intention | "
                    + "Restore-ConsulSnapshot -IncludeConfigEntry"
            )
        );
        mesh.AssertWorks();
        Assert.Equal("allow", mesh.KubectlInApps("get serviceintentions api -o jsonpath={.spec.sources[0].action}"));
    }

    private static void RotateCA(ChartMesh mesh)
    {
        string[] example =
        [
            .. RunbookScenario
                .Block("certificates.md", "chart")
                .Split('\n')
                .SkipWhile(static line => line != $"{Rotate} -TrustOnly")
                .TakeWhile(static line => line != Rotate)
                .Select(line => line.Replace("shop", mesh.Apps, StringComparison.Ordinal)),
        ];
        mesh.Run(example[0]);
        Assert.Matches(
            "lack the new CA: .*connect-injector.*mesh-gateway",
            $"{Assert.Single(mesh.Shell.Run(Rotate).Errors)}"
        );
        Array.ForEach(example[1..], line => mesh.Run(line));
        mesh.Run(Rotate);
        mesh.Run("Restart-ConsulPetSet consul-server -InPlace");
        mesh.AssertWorks();
        Assert.All(["api", "edge"], name =>
            Assert.DoesNotContain(
                "x509",
                mesh.KubectlInApps($"logs deployment/{name} --all-containers"),
                StringComparison.Ordinal
            )
        );
    }

    private static void RestoreAll(ChartMesh mesh, TestNamespace ns)
    {
        using Shell limited = ns.NewShell(
            ns.KubeConfigOf("released", new ClusterRoleFile("tests", "released", "0.6", "operator.yaml"))
        );
        AssertCheck(limited, "Passed", "Not checked: Pods in other namespaces");
        mesh.SetIntentionAction("deny");
        Assert.Matches("connect-injector has no valid token.*no token for 5 Pods.*ServiceIntentions", Plan(mesh));
        string[] result = mesh.Run(Restore);
        AssertCheck(limited, "Failed", "connect-injector has no valid token");
        mesh.RunPrintedCommands(result);
        mesh.AssertWorks();
        Assert.Equal("deny", mesh.ReadIntentionAction());
    }

    private static string Plan(ChartMesh mesh) =>
        string.Join(
            ' ',
            mesh.Shell.Show($"{Restore} -WhatIf").Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
        );

    private static void AssertCheck(Shell shell, string result, string detail)
    {
        PSObject check = shell.One("Test-ConsulPetSet consul-server @kube -Deep | Where-Object Name -eq Mesh");
        Assert.Matches(detail, check.Text("Detail"));
        Assert.Equal(result, check.Text("Result"));
    }
}
