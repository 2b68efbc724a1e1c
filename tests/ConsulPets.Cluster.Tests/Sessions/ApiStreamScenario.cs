using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class ApiStreamScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Real)]
    public void Files_of_100_MB_are_streamed_in_constant_memory(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "stream");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        shell.Set("value", RandomNumberGenerator.GetBytes(500_000));
        shell.Ok("1..210 | ForEach-Object { Invoke-ConsulApi kv/large/$_ consul @kube -Method Put -Body $value }");

        // Other tests allocate memory in this process.
        string file = Path.Combine(ns.Folder, "consul.snap");
        string script = $$"""
            Import-Module '{{Repository.Manifest}}'
            $kube = @{ KubeConfig = '{{ns.KubeConfig}}'; ErrorAction = 'Stop' }
            $null = Invoke-ConsulApi status/leader @kube
            $before = [GC]::GetTotalAllocatedBytes($true)
            Invoke-ConsulApi snapshot @kube -OutFile '{{file}}'
            $null = Invoke-ConsulApi kv/large?recurse @kube -Method Delete
            Invoke-ConsulApi snapshot @kube -Method Put -InFile '{{file}}' -Force
            [GC]::GetTotalAllocatedBytes($true) - $before
            """;
        string program = Path.Combine(AppContext.BaseDirectory, "ConsulPets.FreshProcess.dll");
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", [program, script]) { RedirectStandardOutput = true }
        )!;
        long allocated = long.Parse(process.StandardOutput.ReadToEnd().Split('\n')[0], CultureInfo.InvariantCulture);
        var saved = new FileInfo(file);
        output.WriteLine($"{saved.Length} bytes in each direction, {allocated} bytes allocated");
        Assert.InRange(saved.Length, 100_000_000, long.MaxValue);
        Assert.InRange(allocated, 0, 40_000_000);
        Assert.Equal(210, shell.Ok("Invoke-ConsulApi kv/large?keys @kube").Output.Count);
        saved.Delete();
    }
}
