using System.IO.Compression;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class LoggedSecretScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Only_results_quote_a_secret_in_the_log_of_an_application_or_an_agent(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "logged-secret", "-Replicas 1");
        AddPod(set, "shop", "[sh, -c, 'echo ERROR sesame-shop app:hunter@tcp\\(db:3306\\)/shop; exit 1']");
        AddPod(set, "agent", "[consul, agent, -retry-join=consul, -sesame-agent]");
        const string Results = "@(Test-ConsulService -Pod shop @kube; Test-ConsulPetSet consul @kube)";
        string details = string.Empty;

        // A container looks healthy for a moment at each restart. After the third one, the next is 40 seconds away.
        Wait.Until(() => HasRestartedThreeTimes(set, "shop") && HasRestartedThreeTimes(set, "agent"), "no crash loop");
        Wait.Until(
            () =>
            {
                details = string.Join('\n', set.Shell.Ok(Results).Output);
                return details.Contains("sesame-shop", StringComparison.Ordinal)
                    && details.Contains("sesame-agent", StringComparison.Ordinal);
            },
            () => details
        );

        string folder = Directory.CreateDirectory($"{set.Ns.Folder}/published").FullName;
        set.Shell.Run(
            $$"""
            $clixml = [Management.Automation.PSSerializer]
            $clixml::Deserialize($clixml::Serialize({{Results}})) | Export-ConsulReport -Path '{{folder}}/a.html'
            Save-ConsulDiagnostic consul '{{folder}}/a.zip' @kube
            try { {{Results}} | Assert-ConsulPetSet -ReportPath '{{folder}}/a.md', '{{folder}}/a.xml' }
            catch { [IO.File]::WriteAllText('{{folder}}/error.xml', $clixml::Serialize($_.TargetObject)) }
            """
        );
        ZipFile.ExtractToDirectory($"{folder}/a.zip", folder);

        Assert.All(Directory.GetFiles(folder, "*", SearchOption.AllDirectories), static file =>
            Assert.DoesNotContain("sesame", File.ReadAllText(file), StringComparison.Ordinal)
        );
        Assert.All(["a.html", "a.md", "a.xml", "error.xml"], file =>
            Assert.Matches("kubectl logs shop", File.ReadAllText($"{folder}/{file}"))
        );
        Assert.Matches("kubectl logs agent", File.ReadAllText($"{folder}/checks.txt"));
        Assert.Contains("app:[hidden]@tcp(db:3306)", details, StringComparison.Ordinal);
    }

    private static bool HasRestartedThreeTimes(BrokenSet set, string pod) =>
        set.Ns.Api.Get("pods", pod).At("status.phase").GetString() == "Running" && set.Ns.Restarts(pod) >= 3;

    private static void AddPod(BrokenSet set, string name, string command) =>
        set.Ns.Api.Create(
            $"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: {name}
            spec:
              containers:
                - name: main
                  image: "{set.Ns.Cluster.ConsulImage}"
                  command: {command}
                  terminationMessagePolicy: FallbackToLogsOnError
            """
        );
}
