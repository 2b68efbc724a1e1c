using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>A set with one key, which a scenario breaks, diagnoses, and fixes.</summary>
internal sealed class BrokenSet : IDisposable
{
    public BrokenSet(TestCluster cluster, string purpose, string? parameters = ShortTimers, string name = "consul")
    {
        (Ns, Name) = (new TestNamespace(cluster, purpose), name);
        Shell = Ns.OperatorShell();
        Admin = Ns.NewShell(cluster.AdminKubeConfig);
        if (parameters is not null)
        {
            try
            {
                Create(parameters);
            }
            catch
            {
                Dispose();
                throw;
            }
        }
    }

    public TestNamespace Ns { get; }

    public string Name { get; }

    public Shell Shell { get; }

    /// <summary>
    /// A session that can also read nodes, storage classes, and other namespaces. Its commands need -Namespace.
    /// </summary>
    public Shell Admin { get; }

    public string[] Servers => [$"{Name}-0", $"{Name}-1", $"{Name}-2"];

    public void Create(string parameters)
    {
        Shell.Bootstrap(Name, parameters);
        Ns.Api.PutKey(Servers[0], $"of-{Name}");
    }

    public void Apply(PlainSet manifest) =>
        Ns.Api.Create($"{manifest.ServiceManifest}\n---\n{manifest.StatefulSet(Ns.Cluster.ConsulImage)}");

    /// <summary>Waits until the servers of a manifest work, and gives them the key.</summary>
    public void WaitAndWriteKey()
    {
        Shell.Ok($"Wait-ConsulPetSet {Name} @kube -TimeoutSeconds 300");
        Ns.Api.PutKey(Servers[0], $"of-{Name}");
    }

    /// <summary>Creates the StatefulSet again from another manifest. Its Pods stay.</summary>
    public void Replace(PlainSet manifest)
    {
        new Kubectl(Ns).Run($"delete statefulset {Name} --cascade=orphan");
        Ns.Api.Create(manifest.StatefulSet(Ns.Cluster.ConsulImage));
    }

    /// <summary>
    /// Asserts that the set is healthy, and that only -ColdStart sees a fault. Without a text, it must pass.
    /// </summary>
    public void AssertColdStart(string? fault)
    {
        PSObject check = Shell.One($"Test-ConsulPetSet {Name} @kube -ColdStart | Where-Object Name -eq ColdStart");
        Assert.True(check.Text("Result") == (fault is null ? "Passed" : "Warning"), $"{check}");
        Assert.Contains(fault ?? string.Empty, check.Text("Detail"), StringComparison.Ordinal);
        Wait.Until(
            () => Shell.Ok($"Test-ConsulPetSet {Name} @kube -Quiet").Output is [{ BaseObject: true }],
            () => Shell.Show($"Test-ConsulPetSet {Name} @kube")
        );
        Wait.Until(() => Ns.Api.Names("pods").Order().SequenceEqual(Servers), "a Pod of the check is left");
    }

    /// <summary>Returns the check 'Applications', whose result and detail must match a pattern.</summary>
    public PSObject AssertApplications(string pattern)
    {
        PSObject check = Shell.One($"Test-ConsulPetSet {Name} @kube -Deep | Where-Object Name -eq Applications");
        Assert.Matches($"^Applications: {pattern}", $"{check}");
        return check;
    }

    /// <summary>
    /// Waits until the kubelet pauses for at least 80 seconds before it starts each server again, which leaves time for
    /// a command.
    /// </summary>
    public void WaitForBackOff(params string[] servers)
    {
        Wait.Until(() => servers.All(IsInLongBackOff), "the kubelet does not pause between the starts");

        bool IsInLongBackOff(string server)
        {
            JsonElement container = Ns.Api.Get("pods", server).At("status.containerStatuses")[0];
            return container.At("restartCount").GetInt32() >= 4
                && container.At("state").TryGetProperty("waiting", out _);
        }
    }

    /// <summary>
    /// Runs each command that the first finding suggests, until the set is healthy. No command may fail.
    /// </summary>
    public void RunSuggestedFixes()
    {
        string lastFinding = string.Empty;
        Wait.Until(
            () =>
            {
                IReadOnlyList<PSObject> checks = Shell.Ok($"Test-ConsulPetSet {Name} @kube").Output;
                lastFinding = $"{checks[0]} {checks[0].Text("Fix")}";
                string fix = checks[0].Text("Fix");
                bool hasCause = checks[0].Text("Cause").Length > 0;
                if (hasCause && fix.Length > 0 && !fix.StartsWith("Get-", StringComparison.Ordinal))
                {
                    ShellResult result = Shell.Run(fix);
                    Assert.True(result.Errors.Count == 0, $"{lastFinding}\n{string.Join('\n', result.Errors)}");
                }

                return checks.All(static check => check.Text("Result") is not ("Failed" or "Unknown"));
            },
            () => lastFinding
        );
        AssertHealthy();
    }

    /// <summary>
    /// Waits until the first finding has a cause. Asserts that the status names it too, and that no symptom suggests a
    /// command.
    /// </summary>
    /// <param name="recording">The name of the file for the Model's tests.</param>
    public PSObject WaitForCause(
        string cause,
        string recording,
        bool asAdmin = false,
        Func<PSObject, bool>? until = null
    )
    {
        Shell shell = asAdmin ? Admin : Shell;
        IReadOnlyList<PSObject> checks = [];
        string message = string.Empty;
        Wait.Until(
            () =>
            {
                checks = shell.Ok($"Test-ConsulPetSet {Name} @kube -Namespace {Ns.Name}").Output;
                if (checks[0].Text("Cause") != cause || (until is not null && !until(checks[0])))
                {
                    return false;
                }

                // The quotation can be from a later line.
                PSObject set = shell.One($"Get-ConsulPetSet {Name} @kube -Namespace {Ns.Name}");
                message = set.Text("Message").Split('"')[0];
                return message.Length > 0 && checks[0].Text("Detail").StartsWith(message, StringComparison.Ordinal);
            },
            () => $"the cause is not {cause}: {checks[0]} {checks[0].Text("Fix")}\nThe message is: {message}"
        );
        Assert.All(checks.Skip(1).Where(static check => check.Text("Result") == "Failed"), static check =>
            Assert.Equal(string.Empty, check.Text("Fix"))
        );
        EvidenceRecorder.Record(Ns, Name, recording, asAdmin);
        return checks[0];
    }

    /// <summary>Asserts that a command fails with a cause, and does not advise waiting.</summary>
    public void AssertFails(string command, string errorId, string cause)
    {
        ShellResult result = Shell.Run($"{command} @kube");
        Assert.Equal(errorId, result.ErrorId);
        Assert.Contains(cause, result.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.DoesNotMatch("Wait-ConsulPetSet|Test-ConsulPetSet", result.Errors[0].ErrorDetails.RecommendedAction);
    }

    /// <summary>Asserts that all checks pass again, and that each server has the key.</summary>
    public void AssertHealthy()
    {
        Wait.Until(
            () =>
                Shell
                    .Ok($"Test-ConsulPetSet {Name} @kube")
                    .Output.All(static check =>
                        check.Text("Cause").Length == 0 && check.Text("Result") is not ("Failed" or "Unknown")
                    ),
            () => Shell.Show($"Test-ConsulPetSet {Name} @kube")
        );
        Shell.Ok($"Wait-ConsulPetSet {Name} @kube");
        Assert.All(Servers, server =>
            Assert.Equal(
                [$"of-{Name}"],
                Ns.Api.GetConsul(server, "kv/of-?keys&stale").EnumerateArray().Select(static key => key.GetString())
            )
        );
    }

    /// <summary>Waits until the first result is from a check, and contains a text.</summary>
    public PSObject WaitForFirstCheck(string check, string text)
    {
        PSObject? firstCheck = null;
        Wait.Until(
            () =>
            {
                firstCheck = Shell.Ok($"Test-ConsulPetSet {Name} @kube").Output[0];
                return firstCheck.Text("Name") == check
                    && firstCheck.Text("Detail").Contains(text, StringComparison.Ordinal);
            },
            () => Shell.Show($"Test-ConsulPetSet {Name} @kube")
        );
        return firstCheck!;
    }

    public void Dispose()
    {
        Shell.Dispose();
        Admin.Dispose();
        Ns.Dispose();
    }
}
