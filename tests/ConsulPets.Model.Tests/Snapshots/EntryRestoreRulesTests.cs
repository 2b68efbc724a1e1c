using System.Text.Json.Nodes;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public sealed class EntryRestoreRulesTests
{
    private const string Jwt = ",'JWT':{'Providers':[{'Name':'login'}]}";

    [Theory]
    [InlineData(
        "{'ConnectTimeout':90000000000,'Redirect':null,'Meta':{},'TLS':{'Enabled':false}}",
        "{'ConnectTimeout':'1m30s'}",
        true
    )]
    [InlineData("{'ConnectTimeout':90000000000}", "{'ConnectTimeout':'1m'}", false)]
    [InlineData("{'Subsets':{'v1':{'Filter':''}}}", "{'Subsets':{'v1':{}}}", true)]
    [InlineData("{'Subsets':{'v1':{}}}", "{}", false)]
    [InlineData("{'Config':{'on':false}}", "{'Config':{}}", false)]
    [InlineData("{'Check':{'EnforcingConsecutive5xx':0}}", "{'Check':{'EnforcingConsecutive5xx':null}}", false)]
    public void Only_differences_with_an_effect_count(string saved, string current, bool isSame) =>
        Assert.Equal(isSame, EntryJson.HasSameContent(Parse(saved), Parse(current)));

    [Fact]
    public void Rejection_shows_names_but_no_values() =>
        Assert.Equal(
            "route of \"shop\": bad key \"***\\n***\"",
            EntryJson.Redact(
                "route of \"shop\": bad key \"first\\nsecond\"",
                Parse(@"{'Name':'shop','Routes':[{'Key':'first\nsecond'}]}")
            )
        );

    [Fact]
    public void Intentions_and_metadata_that_are_not_selected_stay()
    {
        SavedEntry saved = Saved(
            "{'Name':'a','Action':'deny'},{'Name':'a','Peer':'east','Action':'deny'}",
            ",'Meta':{'v':'old'}",
            "a -> db"
        );
        JsonObject current = Entry(
            "{'Name':'a','Peer':'east','Action':'allow'},{'Name':'b','Action':'deny'}",
            ",'Meta':{'v':'new'},'ModifyIndex':7"
        );
        EntryWrite write = Assert.Single(EntryRestoreRules.Plan(saved, current, isKindKnown: true).Writes);
        JsonObject expected = Entry(
            "{'Name':'a','Action':'deny'},{'Name':'a','Peer':'east','Action':'allow'},{'Name':'b','Action':'deny'}",
            ",'Meta':{'v':'new'}"
        );
        Assert.True(JsonNode.DeepEquals(expected, write.Body), write.Body.ToJsonString());
        Assert.Equal(7, write.Index);
    }

    [Theory]
    [InlineData(Jwt, "")]
    [InlineData("", Jwt)]
    public void Other_JWT_requirement_is_restored_only_with_all_intentions(string before, string now)
    {
        SavedEntry saved = Saved("{'Name':'a','Action':'allow'}", before, "a -> db");
        Assert.Single(
            EntryRestoreRules.Plan(saved, Entry("{'Name':'a','Action':'allow'}", now), isKindKnown: true).Writes
        );
        EntryPlan plan = EntryRestoreRules.Plan(saved, Entry("{'Name':'b','Action':'allow'}", now), isKindKnown: true);
        Assert.Empty(plan.Writes);
        Assert.Contains(
            "'JWT'",
            Assert.Single(EntryRestoreRules.CreateErrors(plan.Items, "consul")).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Old_Consul_gets_denials_first_and_no_intention_that_it_would_misread()
    {
        const string Sources =
            "{'Name':'*','Action':'allow'},{'Name':'a','Action':'deny'},{'Name':'b','Peer':'east','Action':'allow'},{'Name':'c','Permissions':[{}]}";
        EntryPlan plan = EntryRestoreRules.Plan(
            Saved(Sources, "", "* -> db", "a -> db", "east/b -> db", "c -> db"),
            null,
            isKindKnown: false
        );
        Assert.Equal(
            ["a", "*"],
            EntryRestoreRules.SplitIntoStages(plan.Writes)[0].Select(static write => write.Body.GetString("SourceName"))
        );
        Assert.Equal(
            ["east/b -> db", "c -> db"],
            plan.Items.Where(static item => item.Problem is not null).Select(static item => item.Name)
        );
    }

    [Fact]
    public void Intention_with_an_ID_joins_a_config_entry_and_the_plan_says_what_it_loses()
    {
        SavedEntry saved = Saved("{'Name':'a','Action':'deny','LegacyID':'1','LegacyMeta':{'k':'v'}}", "", "a -> db");
        EntryWrite write = Assert.Single(
            EntryRestoreRules.Plan(saved, Entry("{'Name':'b','Action':'allow'}", ""), isKindKnown: true).Writes
        );
        Assert.DoesNotContain("Legacy", write.Body.ToJsonString(), StringComparison.Ordinal);
        Assert.NotNull(write.Note);
    }

    [Fact]
    public void Write_whose_response_was_lost_is_not_a_conflict()
    {
        SavedEntry saved = Saved("{'Name':'a','Action':'deny'}", "", "a -> db");
        EntryItem planned = EntryRestoreRules.Plan(saved, null, isKindKnown: true).Items[0];
        Assert.Equal(
            KeyState.Restored,
            EntryRestoreRules
                .ClassifyFailure(planned, EntryRestoreRules.Plan(saved, saved.Entry, isKindKnown: true), null)
                .State
        );
    }

    [Fact]
    public void Only_a_secondary_datacenter_is_refused() =>
        Assert.Equal(
            [false, false, true],
            ((string?[])[null, "dc2", "dc1"]).Select(static primary =>
                EntryRestoreRules.CheckPrimaryDatacenter("consul", "dc2", primary) is not null
            )
        );

    private static SavedEntry Saved(string sources, string rest, params string[] selected) =>
        new(Entry(sources, rest), selected.ToHashSet());

    private static JsonObject Entry(string sources, string rest) =>
        Parse($"{{'Kind':'service-intentions','Name':'db','Sources':[{sources}]{rest}}}");

    private static JsonObject Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!.AsObject();
}
