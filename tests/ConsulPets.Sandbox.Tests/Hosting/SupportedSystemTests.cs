using System.Runtime.InteropServices;
using ConsulPets.Sandbox.Hosting;

namespace ConsulPets.Sandbox.Tests.Hosting;

public sealed class SupportedSystemTests
{
    [Theory]
    [InlineData("WINDOWS", "WSL 2")]
    [InlineData("OSX", "Linux virtual machine")]
    [InlineData("FREEBSD", "Linux virtual machine")]
    public async Task A_command_does_not_start_without_Linux(string system, string advice)
    {
        PlatformNotSupportedException failure = await Assert.ThrowsAsync<PlatformNotSupportedException>(() =>
            SupportedSystem.RunAsync(
                static () => throw new InvalidOperationException("The command started."),
                OSPlatform.Create(system).Equals
            )
        );
        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_returns_its_exit_code_on_Linux() =>
        Assert.Equal(3, await SupportedSystem.RunAsync(static () => Task.FromResult(3), OSPlatform.Linux.Equals));
}
