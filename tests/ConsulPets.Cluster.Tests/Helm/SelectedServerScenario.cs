using System.Diagnostics;
using System.Management.Automation;
using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>One server of HashiCorp's chart gets all of DNS, and it fails or cannot be relieved.</summary>
public sealed class SelectedServerScenario(ITestOutputHelper output)
{
    private const string Update = "Update-ConsulPetSet consul-server -Image $other";
    private const string Check = "Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Serving";
    private const string PodNameLabel = "statefulset.kubernetes.io/pod-name";

    // Gossip, the readiness probe, and an observation that waits for a frozen server all need longer.
    private static readonly TimeSpan RestoreLimit = TimeSpan.FromSeconds(8);

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public Task Selector_is_restored_if_its_server_freezes_during_the_first_restart(ClusterKind cluster) =>
        FailSelectedServerAsync(cluster, restart: 1, Freeze);

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public Task Selector_is_restored_if_its_server_freezes_during_the_second_restart(ClusterKind cluster) =>
        FailSelectedServerAsync(cluster, restart: 2, Freeze);

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public Task Selector_is_restored_if_its_server_freezes_after_its_own_restart(ClusterKind cluster) =>
        FailSelectedServerAsync(cluster, restart: 3, Freeze);

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public Task Selector_is_restored_if_its_server_crashes_after_its_own_restart(ClusterKind cluster) =>
        FailSelectedServerAsync(cluster, restart: 3, Crash);

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public Task Selector_is_restored_if_the_Pod_of_its_server_is_deleted(ClusterKind cluster) =>
        FailSelectedServerAsync(cluster, restart: 3, static (ns, server) => ns.Api.Delete("pods", server));

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Update_of_healthy_servers_fails_no_request(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noalarm");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        using var client = new ClientWithoutRetries(ns, isOfChart: true);

        ShellResult result = shell.Ok($"{Update} @kube -Verbose");

        output.WriteLine($"{client.AssertNoneFailed()} requests");
        Assert.Equal((3, 0), (result.CountWrites("LeaveService"), result.CountWrites("RestoreSelector")));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Failed_update_and_rollback_warn_about_selectors_that_they_cannot_restore(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unrestored");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        string rules = $"{ns.Api.Get("roles", TestNamespace.Account).At("rules")}";
        using (PowerShell update = shell.Create($"{Update} @kube -Verbose"))
        {
            update.Streams.Verbose.DataAdding += (_, line) =>
            {
                if ($"{line.ItemAdded}".Contains("written: LeaveService", StringComparison.Ordinal))
                {
                    SetRules(ns, rules.Replace(",\"services\"", string.Empty, StringComparison.Ordinal));
                }
            };
            Exception? failure = Record.Exception(() => update.Invoke());

            Assert.True(failure is not null || update.HadErrors, "the update has stopped the selected server");
            Assert.Single(update.Streams.Warning, static warning => HasFix(warning.Message));
        }

        SetRules(
            ns,
            rules
                .Replace(",\"services\"", string.Empty, StringComparison.Ordinal)
                .Replace("\"namespaces\"", "\"namespaces\",\"services\"", StringComparison.Ordinal)
        );
        string rollbackWarning = Assert.Single(shell.Ok("Undo-ConsulPetSet consul-server @kube").Warnings, HasFix);

        SetRules(ns, rules);
        shell.Paste(rollbackWarning.Split("run: ")[^1]);
        Assert.DoesNotContain(PodNameLabel, string.Concat(ns.Api.List("services").Select(ReadSelector)));

        static bool HasFix(string warning) =>
            warning.Contains("'consul-dns', 'consul-ui'", StringComparison.Ordinal)
            && warning.Contains("kubectl patch", StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Serving_fails_while_the_server_of_an_abandoned_selector_is_frozen(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "dnsdown");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        ClientServiceScenario.KillWithServerOutside(ns, Update);
        string selected = FindSelectedServer(ns)!;
        string other = HelmRelease.Servers.First(server => server != selected);
        Assert.Equal("Warning", shell.One(Check).Text("Result"));

        try
        {
            Freeze(ns, selected);
            AssertDnsIsDown();

            Freeze(ns, other);
            string remaining = HelmRelease.Servers.Except([selected, other]).Single();
            Wait.Until(() => $"{ns.Api.GetConsul(remaining, "status/leader")}".Length == 0, "there is still a leader");
            AssertDnsIsDown();
        }
        finally
        {
            Resume(ns, selected);
            Resume(ns, other);
        }

        void AssertDnsIsDown()
        {
            PSObject check = shell.One(Check);
            Assert.Matches("^Failed .*DNS is down now", $"{check.Text("Result")} {check.Text("Detail")}");
            Assert.Contains("kubectl patch", check.Text("Fix"), StringComparison.Ordinal);
        }
    }

    /// <param name="restart">How many servers have been stopped when the selected one fails.</param>
    private async Task FailSelectedServerAsync(ClusterKind cluster, int restart, Action<TestNamespace, string> fail)
    {
        using var ns = new TestNamespace(cluster, "selected");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int restarts = 0;
        using PowerShell update = shell.Create($"{Update} @kube -Verbose");
        update.Streams.Verbose.DataAdding += (_, line) =>
        {
            output.WriteLine($"{DateTime.Now:HH:mm:ss.f} {line.ItemAdded}");
            bool isRestart = $"{line.ItemAdded}".Contains("written: RestartInPlace", StringComparison.Ordinal);
            if (isRestart && ++restarts == restart)
            {
                stopped.SetResult();
            }
        };
        Task run = update.InvokeAsync();
        await Task.WhenAny(stopped.Task, run);
        string? selected = FindSelectedServer(ns);
        Assert.NotNull(selected);

        try
        {
            fail(ns, selected);
            long failedAt = Stopwatch.GetTimestamp();
            bool isRestored = Wait.IsTrueWithin(RestoreLimit, () => FindSelectedServer(ns) != selected);
            output.WriteLine($"{selected} was selected for {Stopwatch.GetElapsedTime(failedAt).TotalSeconds:0.0} s");
            Assert.True(isRestored, $"DNS still leads only to {selected}");
        }
        finally
        {
            if (fail == Freeze)
            {
                Resume(ns, selected);
            }
        }

        await run;
        Assert.Empty(update.Streams.Error);
        Assert.Null(FindSelectedServer(ns));
    }

    private static string? FindSelectedServer(TestNamespace ns) =>
        ReadSelector(ns.Api.Get("services", "consul-dns")).TryGetProperty(PodNameLabel, out JsonElement server)
            ? server.GetString()
            : null;

    private static JsonElement ReadSelector(JsonElement service) => service.At("spec.selector");

    private static void SetRules(TestNamespace ns, string rules) =>
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{ "rules": {{rules}} }""");

    private static void Freeze(TestNamespace ns, string server) => Signal(ns, server, "STOP");

    private static void Resume(TestNamespace ns, string server) => Signal(ns, server, "CONT");

    private static void Signal(TestNamespace ns, string server, string signal) =>
        ns.Api.Run(server, "sh", "-c", $"kill -{signal} $(pidof consul)");

    // The command must end before its container does.
    private static void Crash(TestNamespace ns, string server) =>
        ns.Api.Run(server, "sh", "-c", "(sleep 0.1; kill -KILL $(pidof consul)) > /dev/null 2>&1 &");
}
