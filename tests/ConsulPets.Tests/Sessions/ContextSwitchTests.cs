using ConsulPets.Fakes;

namespace ConsulPets.Tests.Sessions;

/// <summary>The default session is in the context 'prod', and the user then switches kubectl to 'dev'.</summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class ContextSwitchTests : FakePortTest, IDisposable
{
    // The prompt for a plan also offers "Yes to All".
    private const int No = 1;
    private const int NoToPlan = 2;
    private const string Write = "Invoke-ConsulApi kv/a -Method Put -Body b";

    private EnvironmentVariables variables = null!;

    private string Current => Path.Combine(Server.Folder, "current");

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        IEnumerable<string> files = ((string[])["prod", "dev"]).Select(context =>
            Server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = context, Context = context })
        );
        variables = new(("KUBECONFIG", string.Join(Path.PathSeparator, [Current, .. files])));
        Server.On("PUT", ".*/v1/kv/a", 200, "true");
        Server.On("GET", ".*/v1/kv/.*", 200, "[]");
        Server.On("PUT", ".*/v1/txn", 409, """{"Errors":[{"OpIndex":0,"What":"key doesn't exist"}]}""");
        Shell.Set("file", Path.Combine(Server.Folder, "keys.yaml"));
        File.WriteAllText(Path.Combine(Server.Folder, "keys.yaml"), "a: b");
        Shell.Set("ConfirmPreference", "High");
        File.WriteAllText(Current, "current-context: prod");
    }

    public void Dispose() => variables.Dispose();

    [Theory]
    [InlineData("Import-ConsulKey $file", NoToPlan)]
    [InlineData("Set-ConsulKey a b")]
    [InlineData("Set-ConsulKey a b -PetSet consul")]
    [InlineData("Set-ConsulKey a b -Confirm", NoToPlan)]
    [InlineData("Set-ConsulAutopilot -MaxTrailingLogs 300")]
    [InlineData(Write)]
    public void Write_asks_once_and_names_both_clusters(string command, int answer = No)
    {
        // After earlier requests, Invoke-ConsulApi knows a server, and sends at once.
        Shell.Ok($"Connect-ConsulPetSet consul; {Write}; {Write}");
        File.WriteAllText(Current, "current-context: dev");
        int earlierWrites = CountWrites();
        Shell.Host.Answer = answer;

        Shell.Ok(command);

        Assert.Matches("(?s)'prod'.*'dev'", Assert.Single(Shell.Host.Questions));
        Assert.Equal(earlierWrites, CountWrites());
    }

    [Theory]
    [InlineData($"{Write} -Context prod")]
    [InlineData($"{Write} -Session $session")]
    [InlineData($"{Write} -Confirm:$false")]
    [InlineData("Invoke-ConsulApi kv/a -OutFile $file -Force")]
    [InlineData("Export-ConsulKey -Path $file -Force")]
    public void Named_cluster_a_confirmed_write_and_a_read_need_no_question(string command)
    {
        Shell.Set("session", Shell.Ok("Connect-ConsulPetSet consul").Output[0]);
        File.WriteAllText(Current, "current-context: dev");

        Shell.Run(command);

        Assert.Empty(Shell.Host.Questions);
    }

    [Theory]
    [InlineData("prod")]
    [InlineData("dev")]
    public void Session_in_another_context_needs_no_question_unless_the_user_switches_away(string context)
    {
        Shell.Ok("Connect-ConsulPetSet consul -Context dev");
        File.WriteAllText(Current, $"current-context: {context}");

        Shell.Ok(Write);

        Assert.Empty(Shell.Host.Questions);
    }

    // A transaction also reads keys.
    private int CountWrites() =>
        Server.Writes.Count(static write => !write.Body.Contains("\"get\"", StringComparison.Ordinal));
}
