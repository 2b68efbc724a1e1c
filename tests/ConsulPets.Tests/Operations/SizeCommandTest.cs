using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>The base of tests for commands that change the number of servers.</summary>
public abstract class SizeCommandTest : FakeShellTest
{
    protected void AssertRefused(string command, string id, ErrorCategory category, string action)
    {
        foreach (string mode in (string[])["-Confirm:$false", "-WhatIf"])
        {
            ShellResult result = Shell.Run($"{command} @kube {mode}");
            Assert.Equal(id, result.ErrorId);
            Assert.Equal(category, result.Errors[0].CategoryInfo.Category);
            Assert.Contains(action, result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        }

        Assert.Empty(Server.Writes);
    }

    protected void AssertDeclined(string command)
    {
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"{command} @kube");
        Assert.Single(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    protected void AssertUnchanged(string command, string status)
    {
        ShellResult result = Shell.Ok($"{command} @kube -PassThru -Verbose");
        Assert.Equal(status, Assert.Single(result.Output).Properties["Status"].Value.ToString());
        Assert.Empty(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    protected void Suspend()
    {
        Set.RecreatesPods = false;
        for (int ordinal = 0; ordinal < 3; ordinal++)
        {
            Set.Cluster.Remove("default", "pods", Set.PodName(ordinal));
        }

        Set.Change(static set => set["spec"]!["replicas"] = 0);
    }

    protected void StoreOperation(string kind, int from, int to) =>
        Set.Change(set =>
        {
            int replicas = (int)set["spec"]!["replicas"]!;
            set["metadata"]!["annotations"] = new JsonObject
            {
                ["consulpets.io/operation"] =
                    $$"""{"kind":"{{kind}}","run":"earlier","written":{"replicas":{{replicas}},"partition":0,"onDelete":false,"templateHash":"x"},"fromReplicas":{{from}},"targetReplicas":{{to}},"leavesOnTerminate":true}""",
            };
        });
}
