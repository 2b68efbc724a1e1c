using System.Text;

namespace ConsulPets.Tests.Diagnostics;

public sealed class GetConsulPetLogTests : FakeShellTest
{
    [Fact]
    public void Lines_of_a_response_that_was_cut_off_are_not_lost()
    {
        const string First = "2026-01-02T03:04:05.1Z first\n";
        const string Both = $"{First}2026-01-02T03:04:05.2Z second\n";
        Server.On("GET", ".*/log", static async call =>
        {
            call.Context.Response.ContentLength = Both.Length;
            await call.Context.Response.Body.WriteAsync(
                Encoding.UTF8.GetBytes(call.Parameter("follow") is null ? First : Both)
            );
        });
        ShellResult result = Shell.Ok(
            "Get-ConsulPetLog consul @kube -Pet consul-0 -Follow | ForEach-Object { $_.Message; "
                + "if ($_.Message -eq 'second') { break } }"
        );
        Assert.Equal("first second", string.Join(' ', result.Output));
    }
}
