using System.Management.Automation;

namespace ConsulPets.Tests.Sessions;

public sealed class DisconnectConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void Closed_session_is_rejected()
    {
        Shell.Ok(
            "$sessions = 1..3 | ForEach-Object { Connect-ConsulPetSet consul @kube }; $global:sessions = $sessions"
        );
        Assert.Equal(
            [1, 2],
            Shell
                .Ok(
                    "$null = $sessions[2] | Disconnect-ConsulPetSet -PassThru | "
                        + "ForEach-Object { if ($_.IsOpen) { throw } }; 1..(Get-ConsulSession).Count"
                )
                .Output.Select(static id => (int)id.BaseObject)
        );
        ShellResult closed = Shell.Run("Get-ConsulMember -Session $sessions[2]");
        Assert.Equal(
            ("SessionClosed", ErrorCategory.InvalidOperation),
            (closed.ErrorId, closed.Errors[0].CategoryInfo.Category)
        );
        Assert.Empty(Shell.Ok("$sessions[2] | Disconnect-ConsulPetSet -PassThru").Output);
        Assert.Empty(Shell.Ok("Disconnect-ConsulPetSet other -PassThru").Output);
        Assert.Equal(2, Shell.Ok("Disconnect-ConsulPetSet default/consul -PassThru").Output.Count);
        Assert.Empty(Shell.Ok("Get-ConsulSession; Disconnect-ConsulPetSet; Disconnect-ConsulPetSet -All").Output);
        Assert.Equal("SessionNotFound", Shell.Run("Get-ConsulSession 1000000").ErrorId);
    }
}
