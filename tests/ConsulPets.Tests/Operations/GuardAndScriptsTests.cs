using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>
/// Scripts that a server runs inherit the address of the start guard, so the two meet only on request.
/// </summary>
public sealed class GuardAndScriptsTests : RevisionsTest
{
    private const string Watch = "-ServerConfig @{ watches = @(@{ type = 'nodes'; args = '/bin/consul', 'members' }) }";
    private const string Checks = """{"enable_local_script_checks":true}""";

    [Theory]
    [InlineData(Checks, "", false)]
    [InlineData("""{"Enable_Script_Checks":true}""", "", false)]
    [InlineData("""{"disable_remote_exec":false}""", "", false)]
    [InlineData("""{"watches":[{"type":"nodes","handler":"true"}]}""", "", false)]
    [InlineData(Settings, Watch, false)]
    [InlineData(Checks, "-StartGuard", true)]
    [InlineData("""{"enable_script_checks":false,"disable_remote_exec":true}""", "", true)]
    [InlineData(
        """{"watches":[{"type":"nodes","handler_type":"http","http_handler_config":{"path":"http://web/handler"}}]}""",
        "",
        true
    )]
    public void Servers_with_scripts_get_the_guard_only_on_request(string settings, string parameters, bool isAdded)
    {
        AddRevision(OldImage, settings, AllServers);
        Assert.Equal(isAdded, Plans($"-Label @{{ team = 'a' }} {parameters}", "start guard is added"));
    }

    [Theory]
    [InlineData("args", """["agent","-server","-enable-local-script-checks"]""")]
    [InlineData("env", """[{"name":"CONSUL_LOCAL_CONFIG","value":"{\"enable_script_checks\":true}"}]""")]
    public void Scripts_can_be_enabled_in_the_container(string field, string value)
    {
        Set.Change(set => set["spec"]!["template"]!["spec"]!["containers"]![0]![field] = JsonNode.Parse(value));
        Assert.False(Plans("-Label @{ team = 'a' }", "start guard is added"));
    }

    [Fact]
    public void First_script_needs_a_decision_about_the_guard()
    {
        AddGuard(Settings);
        Refused($"Update-ConsulPetSet consul {Watch}", "InvalidArgument");
    }

    [Theory]
    [InlineData(Settings, $"{Watch} -StartGuard:$false", true)]
    [InlineData(Settings, $"{Watch} -StartGuard", false)]
    [InlineData(Checks, Watch, false)]
    [InlineData(Settings, "-ServerConfig @{ log_level = 'debug'; enable_script_checks = $null }", false)]
    public void Guard_is_removed_only_on_request(string settings, string parameters, bool isRemoved)
    {
        AddGuard(settings);
        Assert.Equal(isRemoved, Plans(parameters, "start guard is removed"));
    }

    [Fact]
    public void Guard_is_refused_for_an_image_whose_entry_point_bypasses_it()
    {
        AddRevision("bitnamilegacy/consul:1.21.4", Settings, AllServers);
        Refused("Update-ConsulPetSet consul -StartGuard", "InvalidArgument");
    }

    [Theory]
    [InlineData("-Label @{ team = 'a' }", "label team")]
    [InlineData("-StartGuard", "start guard")]
    public void New_Pods_are_explained_by_the_requested_change(string parameters, string cause) =>
        Assert.True(Plans(parameters, $"with a new Pod, because the {cause} changes"));

    private void AddGuard(string settings)
    {
        Set.Change(static set =>
            set["spec"]!["template"]!["metadata"]!["annotations"] = new JsonObject
            {
                ["consulpets.io/start-guard"] = "#!/bin/sh\n",
            }
        );
        AddRevision(OldImage, settings, AllServers);
    }

    private bool Plans(string parameters, string change) =>
        Question($"Update-ConsulPetSet consul {parameters}").Contains(change, StringComparison.Ordinal);
}
