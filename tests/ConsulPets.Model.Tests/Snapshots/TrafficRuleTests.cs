using System.Text.Json.Nodes;
using ConsulPets.Snapshots;
using Intentions = System.Collections.Generic.Dictionary<(string Source, string Destination), string>;

namespace ConsulPets.Model.Tests.Snapshots;

public sealed class TrafficRuleTests
{
    private const string Db = "{'Kind':'service-intentions','Name':'db',";
    private const string WithJwt =
        Db + "'JWT':{'Providers':[{'Name':'login'}]},'Sources':[{'Name':'a','Action':'allow'}]}";
    private const string Denied = Db + "'Sources':[{'Name':'a','Action':'deny'}]}";
    private const string Http = "{'Kind':'service-defaults','Name':'db','Protocol':'http'}";
    private const string Tcp = "{'Kind':'service-defaults','Name':'db','Protocol':'tcp'}";
    private const string AllHttp = "{'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'}}";
    private const string Strict = "{'Kind':'service-defaults','Name':'db','MutualTLSMode':'strict'}";
    private const string Permissive = "{'Kind':'proxy-defaults','Name':'global','MutualTLSMode':'permissive'}";
    private const string AllNamespaces =
        "{'Kind':'service-intentions','Name':'*','Namespace':'*','Sources':[{'Name':'*','Namespace':'*','Action':'allow'}]}";

    private static readonly (string Source, string Destination, string Path)[] Requests =
    [
        .. from source in "a b other east/a east/other".Split(' ')
        from destination in "db api other".Split(' ')
        from path in "/x /y /z".Split(' ')
        select (source, destination, path),
    ];

    [Theory]
    [InlineData(WithJwt, Http)]
    [InlineData(WithJwt, AllHttp)]
    [InlineData(Tcp, Denied, Http, WithJwt)]
    [InlineData(Permissive, Strict)]
    [InlineData(AllNamespaces, Denied)]
    public void Entry_is_safe_only_with_the_one_that_restricts_it(
        string opening,
        string restricting,
        params string[] before
    )
    {
        JsonObject[] saved = [Parse(opening), Parse(restricting)];
        var rule = new TrafficRule(
            MeshAccess.Empty.With(saved),
            MeshAccess.Empty.With(before.Select(Parse)),
            AllowsByDefault: false
        );
        EntryWrite[] writes =
        [
            .. saved.Select(static entry => new EntryWrite(new(entry, new HashSet<string>()), entry, []) { Index = 0 }),
        ];

        Assert.EndsWith("db'", Assert.Single(rule.FindUnsafeWrites([writes[0]])).Value, StringComparison.Ordinal);
        Assert.Empty(rule.FindUnsafeWrites(writes));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void No_selection_order_or_rejection_opens_traffic_that_both_states_deny(bool hasIds, bool hasPermissions)
    {
        int prevented = 0;
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            bool byDefault = seed % 2 == 0;
            (Intentions saved, Intentions before) = (
                Generate(random, hasIds, hasPermissions),
                Generate(random, hasIds, hasPermissions)
            );
            var rule = new TrafficRule(
                MeshAccess.Empty.With(Entries(saved)),
                MeshAccess.Empty.With(Entries(before)),
                byDefault
            );
            Assert.Empty(rule.FindUnsafeWrites(Writes(static _ => true)));

            (Intentions now, MeshAccess access) = (before, rule.InitialAccess);
            foreach (EntryWrite write in Writes(_ => random.Next(4) > 0).OrderBy(_ => random.Next()))
            {
                Intentions after = new(now);
                saved
                    .Keys.Where(key => write.Items.Any(item => item.Name == NameOf(key)))
                    .ToList()
                    .ForEach(key => after[key] = saved[key]);
                bool opens = Requests.Any(request =>
                    Allows(after, request, byDefault)
                    && !Allows(saved, request, byDefault)
                    && !Allows(before, request, byDefault)
                );
                bool isWithheld = rule.FindOpenedTraffic(write, access) is not null;

                // The rule does not look into permissions, so only with those can it withhold a harmless write.
                Assert.True(isWithheld == opens || (isWithheld && hasPermissions), $"seed {seed}: {write.Body}");
                prevented += opens ? 1 : 0;
                if (!isWithheld && random.Next(4) > 0)
                {
                    (now, access) = (after, access.Apply(write));
                }
            }

            IEnumerable<EntryWrite> Writes(Func<string, bool> isSelected) =>
                from entry in Entries(saved)
                let current = Entries(before)
                    .FirstOrDefault(candidate => candidate.GetString("Name") == entry.GetString("Name"))
                from write in EntryRestoreRules
                    .Plan(new(entry, saved.Keys.Select(NameOf).Where(isSelected).ToHashSet()), current, !hasIds)
                    .Writes
                select write;
        }

        Assert.True(prevented > 10, $"Only {prevented} writes were harmful.");
    }

    private static string NameOf((string Source, string Destination) key) => $"{key.Source} -> {key.Destination}";

    private static Intentions Generate(Random random, bool hasIds, bool hasPermissions)
    {
        string[] effects = ["allow", "deny", "allow /x", "allow /y", "deny /x"];
        var keys =
            from source in (hasIds ? "a b *" : "a b * east/a east/*").Split(' ')
            from destination in "db api *".Split(' ')
            where random.Next(5) < 2
            select (source, destination);
        return keys.ToDictionary(
            static key => key,
            key => effects[random.Next(hasPermissions && key.destination != "*" ? effects.Length : 2)]
        );
    }

    // Consul's table of precedence. A request that matches no permission gets the default policy.
    private static bool Allows(Intentions all, (string Source, string Destination, string Path) request, bool byDefault)
    {
        string any = request.Source.Contains('/') ? "east/*" : "*";
        string? effect = all.GetValueOrDefault((request.Source, request.Destination))
            ?? all.GetValueOrDefault((any, request.Destination))
            ?? all.GetValueOrDefault((request.Source, "*"))
            ?? all.GetValueOrDefault((any, "*"));
        return effect?.Split(' ') switch
        {
            [var action] => action == "allow",
            [var action, var path] when path == request.Path => action == "allow",
            _ => byDefault,
        };
    }

    private static IEnumerable<JsonObject> Entries(Intentions all) =>
        from intention in all
        let name = intention.Key.Source.Split('/') is [var peer, var service]
            ? $"'Peer':'{peer}','Name':'{service}'"
            : $"'Name':'{intention.Key.Source}'"
        let effect = intention.Value.Split(' ') is [var action, var path]
            ? $"'Permissions':[{{'Action':'{action}','HTTP':{{'PathExact':'{path}'}}}}]"
            : $"'Action':'{intention.Value}'"
        group $"{{{name},{effect}}}" by intention.Key.Destination into sources
        select Parse($"{{'Kind':'service-intentions','Name':'{sources.Key}','Sources':[{string.Join(',', sources)}]}}");

    private static JsonObject Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!.AsObject();
}
