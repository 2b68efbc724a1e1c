using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>Steps with the checks of Test-ConsulPetSet.</summary>
internal static class CheckSteps
{
    /// <summary>Waits until a check has a result: gossip and the kubelet notice faults after some seconds.</summary>
    /// <param name="targets">The targets that the check must report, or null for any.</param>
    public static PSObject WaitForCheck(
        this Shell shell,
        string name,
        string result,
        string set = "consul",
        string parameters = "",
        string[]? targets = null
    )
    {
        PSObject? check = null;
        Wait.Until(
            () =>
            {
                check = shell.One($"Test-ConsulPetSet {set} @kube {parameters} | Where-Object Name -eq {name}");
                if (check.Text("Result") != result)
                {
                    return false;
                }

                return targets is null
                    || targets.SequenceEqual(check.Properties["Target"].Value as IList<string> ?? []);
            },
            () => $"{name} is not {result}: {check}"
        );
        return check!;
    }

    /// <summary>Runs a suggested command as it stands.</summary>
    public static void Paste(this Shell shell, string command)
    {
        // PowerShell pipes text to programs through Out-String, which is in a module that the engine does not have.
        shell.Ok("function global:Out-String { process { $_ } }");
        shell.Ok(command);
    }

    /// <summary>
    /// Runs the command that a check names, as it stands, until the check passes. A user would do the same: the first
    /// one can be to wait for the controller.
    /// </summary>
    public static void Fix(this Shell shell, PSObject check)
    {
        if (check.Text("Fix").Contains("kubectl ", StringComparison.Ordinal) && Kubectl.SkipReason is not null)
        {
            return;
        }

        Wait.Until(
            () =>
            {
                if (check.Text("Fix") is { Length: > 0 } fix)
                {
                    shell.Paste(fix);
                }

                check = shell.One(
                    $"Test-ConsulPetSet {check.Text("PetSet")} @kube | Where-Object Name -eq {check.Text("Name")}"
                );
                return check.Text("Result") == "Passed";
            },
            () => $"'{check.Text("Fix")}' does not help: {check}"
        );
    }

    public static void AssertNoLoss(this Shell shell, string set = "consul", string location = "@kube") =>
        shell.None(
            $"Test-ConsulPetSet {set} {location} | Where-Object Name -eq Data | Where-Object Result -in Failed, Unknown"
        );

    /// <summary>Runs the kubectl command at the end of a result of the check Data.</summary>
    public static void AcceptData(this Shell shell, PSObject check)
    {
        string detail = check.Text("Detail");
        shell.Paste(detail[detail.IndexOf("kubectl annotate", StringComparison.Ordinal)..]);
    }

    public static bool PassesQuietly(this Shell shell) =>
        (bool)shell.One("Test-ConsulPetSet consul @kube -Quiet").BaseObject;
}
