using System.Management.Automation;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Tests.Keys;

public sealed class GetConsulKeyTests : FakeShellTest
{
    [Theory]
    [InlineData("app/color", "blue", "blue")]
    [InlineData("app/text", "a\u001b]0;title\u0007\n::error::b", "a ]0;title  : :error::b")]
    [InlineData("app/zero", "a\0b", "(binary)")]
    [InlineData("app/url", "postgres://shop:hunter2@db/shop", "postgres://shop:[hidden]@db/shop")]
    [InlineData("db/password", "hunter2", "[hidden]")]
    [InlineData("secrets/stripe", "hunter2", "[hidden]")]
    public void Table_is_safe_to_show_and_the_property_is_exact(string key, string value, string cell)
    {
        object entry = new
        {
            Key = key,
            Value = Encoding.UTF8.GetBytes(value),
            Flags = 0,
            ModifyIndex = 7,
        };
        Server.On("GET", ".*/v1/kv/.*", 200, JsonSerializer.Serialize(new[] { entry }));

        string screen = Shell.Show($"Get-ConsulKey {key} @kube");

        Assert.EndsWith($" {cell}", screen.TrimEnd(), StringComparison.Ordinal);
        Assert.Contains("PetSet: default/consul", screen, StringComparison.Ordinal);
        Assert.Equal(value, $"{Shell.Ok($"(Get-ConsulKey {key} @kube).Value").Output.Single()}");
    }

    [Fact]
    public void Keys_are_read_without_a_leader_only_with_Stale()
    {
        Set.Consul.Leader = null;
        Server.On("GET", ".*/v1/kv/.*", 200, """[{"Key":"a","Value":"eA==","Flags":0,"ModifyIndex":7}]""");

        Assert.Equal("NoConsulLeader", Shell.Run("Get-ConsulKey a @kube").ErrorId);
        ShellResult result = Shell.Ok("Get-ConsulKey a @kube -Stale");

        Assert.Single(result.Output);
        Assert.Contains("no leader", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Contains(
            "stale",
            Server.Requests.Last(static request => request.Path.EndsWith("/kv/a", StringComparison.Ordinal)).Query,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Unreadable_key_is_reported_after_the_keys_of_all_patterns()
    {
        // The first batch has ten keys, and no URL can select the next key alone.
        string[] firstBatch = [.. Enumerable.Range(0, 10).Select(static number => $"a{number}")];
        ServeKeys([.. firstBatch, "a\uFFFD", "b1"]);

        ShellResult result = Shell.Ok(
            "Get-ConsulKey a*, b* @kube -ErrorAction Continue 2>&1 | "
                + "ForEach-Object { $_ -is [ConsulPets.ConsulKey] ? $_.Key : $_.FullyQualifiedErrorId.Split(',')[0] }"
        );

        Assert.Equal([.. firstBatch, "b1", "ConsulRequestFailed"], result.Output.Select(static item => $"{item}"));
    }

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Select_First_stops_before_the_second_batch()
    {
        ServeKeys([.. Enumerable.Range(0, 100).Select(static number => $"k{number:D2}")]);
        string script = $"(Get-ConsulKey -KubeConfig '{Server.KubeConfig}' | Select-Object -First 1).Key";

        JobStep step = await JobStep.RunAsync("GitHub", Server.Folder, script);

        Assert.Equal((0, "k00"), (step.ExitCode, step.Output.Trim()));
        Assert.EndsWith("/kv/k0", Server.Requests[^1].Path, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_stream_until_Ctrl_C_stops_a_read()
    {
        ServeKeys([.. Enumerable.Range(0, 100).Select(static number => $"k{number:D2}")]);
        Server.Delay("GET", ".*/v1/kv/k1", new TaskCompletionSource().Task);
        using PowerShell running = Shell.Create("Get-ConsulKey @kube");
        using var output = new PSDataCollection<PSObject>();

        running.BeginInvoke<PSObject, PSObject>(null, output);
        await Server.WaitForRequestsAsync(static request => request.Path.EndsWith("/kv/k1", StringComparison.Ordinal));
        await Task.Run(running.Stop);

        Assert.Equal(10, output.Count);
        Assert.Equal(PSInvocationState.Stopped, running.InvocationStateInfo.State);
    }

    private void ServeKeys(string[] names) => Server.On("GET", ".*/v1/kv/(?<prefix>.*)", call =>
        {
            // U+FFFD stands for a byte that is not UTF-8, so it does not select the key.
            IEnumerable<string> matches = names.Where(name =>
                name.Replace('\uFFFD', '\0').StartsWith(call["prefix"], StringComparison.Ordinal)
            );
            bool listsNames = call.Request.Query.Contains("keys", StringComparison.Ordinal);
            IEnumerable<object> keys = matches.Select(static name => new
            {
                Key = name,
                Flags = 0,
                ModifyIndex = 7,
            });
            return call.AnswerAsync(200, JsonSerializer.Serialize(listsNames ? matches : keys));
        });
}
