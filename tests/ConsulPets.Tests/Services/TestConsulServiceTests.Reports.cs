using System.IO.Compression;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Services;

// No pattern recognizes the secret 'sesame' in these logs.
public sealed partial class TestConsulServiceTests
{
    private const string ThroughClixml =
        "ForEach-Object { [Management.Automation.PSSerializer]::Deserialize("
        + "[Management.Automation.PSSerializer]::Serialize($_)) }";

    private const string AsRow =
        "ForEach-Object { [pscustomobject]@{ Name = $_.Name; Result = $_.Result; Detail = $_.Detail } }";

    [Theory]
    [InlineData("Test-ConsulService -Pod shop/web-1 @kube", "kubectl logs web-1")]
    [InlineData("Test-ConsulService orders @kube", "kubectl logs sync-1")]
    [InlineData("Test-ConsulPetSet consul @kube", "kubectl logs sync-1")]
    [InlineData($"Test-ConsulService web @kube | {ThroughClixml}", "kubectl logs web-1")]
    [InlineData($"Test-ConsulService web @kube | {ThroughClixml}", "fails with exit code 1")]
    [InlineData($"Test-ConsulService web @kube | {AsRow}", "run Test-ConsulService")]
    public void Reports_have_a_command_instead_of_the_log(string results, string command)
    {
        StopInInit();
        AddSync(isReady: false);
        LogSecret("web-1|sync-1");
        AssertLogIsNotReported(results, command);
    }

    [Fact]
    public void Reports_omit_the_log_of_a_sidecar_of_a_server()
    {
        CrashSidecarOfServer();
        AssertLogIsNotReported("Test-ConsulPetSet consul @kube", "-Container shipper");
    }

    [Fact]
    public void Failed_check_without_its_log_still_names_its_service()
    {
        StopInInit();
        ShellResult result = Shell.Run(
            "try { Test-ConsulService web @kube | Assert-ConsulPetSet } "
                + "catch { ($_.TargetObject | Where-Object Name -eq Pod).Service }"
        );
        Assert.Equal("web", $"{Assert.Single(result.Output)}");
    }

    [Fact]
    public void Diagnostic_file_has_only_the_logs_of_Consul()
    {
        AddSync(isReady: false);
        LogSecret("sync-1");
        CrashSidecarOfServer();
        string[] files = ReadWrittenFiles(folder =>
        {
            Shell.Run($"Save-ConsulDiagnostic consul '{folder}/a.zip' @kube");
            ZipFile.ExtractToDirectory($"{folder}/a.zip", folder);
        });

        string content = string.Concat(files);
        Assert.DoesNotContain("sesame", content, StringComparison.Ordinal);
        Assert.All(["no way", "kubectl logs sync-1", "-Container shipper"], text => Assert.Matches(text, content));
    }

    private static string[] ReadWrittenFiles(Action<string> write)
    {
        string folder = Directory.CreateTempSubdirectory().FullName;
        try
        {
            write(folder);
            return [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Select(File.ReadAllText)];
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private void AssertLogIsNotReported(string results, string command)
    {
        Assert.Matches("sesame", string.Concat(Shell.Ok($"({results}).Detail").Output));
        string[] files = ReadWrittenFiles(folder =>
            Shell.Run(
                $$"""
                {{results}} | Export-ConsulReport -Path '{{folder}}/a.html', '{{folder}}/a.md'
                try {
                    {{results}} | Assert-ConsulPetSet -WarningAsError -ReportPath '{{folder}}/a.xml' -iv lines
                }
                catch { $failure = [Management.Automation.PSSerializer]::Serialize(("$_", $_.TargetObject), 3) }
                [IO.File]::WriteAllText('{{folder}}/error', $failure)
                [IO.File]::WriteAllText('{{folder}}/log', "$lines")
                """
            )
        );

        Assert.Equal(5, files.Length);
        Assert.All(files, static text => Assert.DoesNotContain("sesame", text, StringComparison.Ordinal));
        Assert.All(files, text => Assert.Matches(command, text.Replace("\\", null, StringComparison.Ordinal)));
    }

    private void LogSecret(string pods) => Server.On("GET", $".*/({pods})/log", static call =>
        {
            string text = call.Parameter("container") == "consul" ? "started" : "[ERROR] sesame is wrong";
            return call.TextAsync(200, $"2999-01-01T00:00:00.000Z {text}\n");
        });

    private void CrashSidecarOfServer()
    {
        const string Status = """
            { "name": "shipper", "restartCount": 3, "state": { "waiting": { "reason": "CrashLoopBackOff" } },
              "lastState": {
                "terminated": { "exitCode": 1, "finishedAt": "2999-01-01T00:00:00Z", "message": "sesame" } } }
            """;
        Set.SetReady("consul-1", false);
        Set.Cluster.Change("default", "pods", "consul-1", static pod =>
        {
            pod["spec"]!["containers"]!.AsArray().Add(new JsonObject { ["name"] = "shipper" });
            pod["status"]!["containerStatuses"]!.AsArray().Add(JsonNode.Parse(Status));
        });
        LogSecret("consul-1");
    }
}
