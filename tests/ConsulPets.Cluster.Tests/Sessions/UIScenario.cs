namespace ConsulPets.Cluster.Tests;

/// <summary>Runs alone, because Chromium aborts its requests when a new Pod adds a network interface.</summary>
public sealed class UIScenario
{
    /// <summary>Leaves a screenshot in ui.png beside the test assembly.</summary>
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChromium = true, NeedsConsul = "1.15")]
    public void Browser_logs_in_and_sees_a_service(ClusterKind cluster)
    {
        const string Instance = """{"Node":"outside","Address":"192.0.2.1","Service":{"Service":"checkout"}}""";
        using var ns = new TestNamespace(cluster, "ui");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        ns.Api.PutConsul("consul-0", "catalog/register", Instance);
        using var browser = new Chromium(ns.Folder);

        string address = shell.One("Show-ConsulUI consul @kube").Text("LocalAddress");
        browser.Open(address);
        Wait.Until(() => browser.Text.Contains("Services", StringComparison.Ordinal), () => browser.Text);
        Assert.DoesNotContain("checkout", browser.Text, StringComparison.Ordinal);
        browser.Click("//main//button[contains(., 'Log in')]");
        browser.Type("//input[@name='auth[SecretID]']", $"{ns.Api.ConsulToken("consul")}\n");
        Wait.Until(() => browser.Text.Contains("Policies", StringComparison.Ordinal), () => browser.Text);

        // After a login within seconds of the first load, Consul's UI keeps its empty list, also without a local port.
        browser.Open(address);
        Wait.Until(() => browser.Text.Contains("checkout", StringComparison.Ordinal), () => browser.Text);
        File.WriteAllBytes(Path.Combine(AppContext.BaseDirectory, "ui.png"), browser.TakeScreenshot());
        shell.Ok("Disconnect-ConsulPetSet -All");
    }
}
