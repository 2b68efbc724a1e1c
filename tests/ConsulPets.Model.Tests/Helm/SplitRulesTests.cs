using ConsulPets.Helm;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Helm;

public sealed class SplitRulesTests
{
    private const string Open = "datacenter=dc1";
    private const string AcceptsTls = $"{Open} tls.defaults.cert_file=/tls";
    private const string SendsTls = $"{AcceptsTls} tls.defaults.verify_outgoing=true";
    private const string RequiresTls = $"{SendsTls} tls.internal_rpc.verify_incoming=true";
    private const string AcceptsKey = $"{Open} encrypt=k encrypt_verify_incoming=false encrypt_verify_outgoing=false";

    [Theory]
    [InlineData(Open, RequiresTls)]
    [InlineData(Open, SendsTls)]
    [InlineData(AcceptsTls, RequiresTls)]
    [InlineData(RequiresTls, Open)]
    [InlineData(Open, $"{Open} encrypt=k")]
    [InlineData(Open, "datacenter=west")]
    [InlineData(Open, $"{Open} acl.enabled=true acl.default_policy=deny")]
    [InlineData($"{RequiresTls} verify_server_hostname=true", $"{RequiresTls} verify_server_hostname=true domain=corp")]
    public void Change_that_only_one_side_would_have_is_refused(string before, string after) =>
        Assert.Equal(ErrorId.ServersWouldSplit, Check(3, after, before, before, before)?.ErrorId);

    [Theory]
    [InlineData(Open, AcceptsTls)]
    [InlineData(AcceptsTls, SendsTls)]
    [InlineData(SendsTls, RequiresTls)]
    [InlineData(Open, AcceptsKey)]
    [InlineData(Open, $"{Open} acl.enabled=true acl.default_policy=allow")]
    [InlineData(Open, $"{Open} domain=corp")]
    public void Stage_that_both_sides_understand_is_accepted(string before, string after) =>
        Assert.Null(Check(3, after, before, before, before));

    [Fact]
    public void Only_server_can_turn_TLS_on_in_one_step() => Assert.Null(Check(1, RequiresTls, Open));

    [Fact]
    public void Change_that_joins_split_servers_again_is_accepted() =>
        Assert.Null(Check(3, Open, RequiresTls, Open, Open));

    private static PlanRefusal? Check(int replicas, string next, params string[] servers) =>
        SplitRules.Check(Given.Healthy(replicas).Workload, [.. servers.Select(Parse)], Parse(next), Parse(next));

    private static ServerSetup Parse(string settings) =>
        new(
            settings
                .Split(' ')
                .Select(static setting => setting.Split('='))
                .ToDictionary(static pair => new SetupKey(SetupKey.Configuration, pair[0]), static pair => pair[1])
        );
}
