using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

public sealed class TimeoutTests : FakeShellTest
{
    [Theory]
    [InlineData("Get-ConsulPetSet @kube", 10)]
    [InlineData("Get-ConsulMember -Address $address", 5)]
    public void Error_names_the_time_limit_for_connecting(string command, int seconds)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        string address = $"https://{silent.LocalEndpoint}";
        File.WriteAllText(
            Server.KubeConfig,
            Regex.Replace(File.ReadAllText(Server.KubeConfig), @"https?://[\w.]+:\d+", address)
        );
        TimeSpan connectTimeout = TimeSpan.FromSeconds(seconds);
        DeadlineClock clock = DeadlineClock.Use();
        clock.Expire(connectTimeout);
        string message = Assert.Single(Shell.Run(command, ("address", address)).Errors).Exception.Message;
        Assert.Contains($"no response within {seconds} seconds", message, StringComparison.Ordinal);
        Assert.All(clock.Timeouts, timeout => Assert.True(timeout > connectTimeout));
    }
}
