using System.Text;
using ConsulPets.Diagnostics;
using ConsulPets.Keys;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Keys;

public sealed class KeyEditTests
{
    private static readonly DataLocation Staging = new()
    {
        KubeConfig = "file",
        Context = "staging",
        Namespace = "shop",
        PetSet = "consul",
        ServerIds = ["a", "b"],
    };

    [Theory]
    [InlineData("blue", null, "", "New")]
    [InlineData("blue", "red", "", "Changed")]
    [InlineData("blue", "blue", "", "Same")]
    [InlineData("", null, "", "New")]
    [InlineData("blue", "blue", "flags", "Changed")]
    [InlineData("blue", "red", "locked", "Locked")]
    [InlineData("blue", "red", "locked force", "Changed")]
    [InlineData("blue", "blue", "locked", "Same")]
    [InlineData("blue", "blue", "stale", "Conflict")]
    [InlineData("blue", "red", "current", "Changed")]
    [InlineData("blue", "red", "stale force", "Conflict")]
    [InlineData("blue", null, "stale", "Conflict")]
    [InlineData("too large", "red", "", "TooLarge")]
    [InlineData("blue", "blue", "rejected", "Rejected")]
    [InlineData(null, null, "", "Missing")]
    [InlineData(null, "", "", "Unwanted")]
    [InlineData(null, "", "locked", "Locked")]
    [InlineData(null, "red", "locked force", "Unwanted")]
    [InlineData(null, "red", "stale force", "Conflict")]
    [InlineData(null, "", "rejected", "Rejected")]
    public void State_follows_from_the_live_key(string? value, string? liveValue, string facts, string expected)
    {
        var edit = new KeyEdit("a", value is null ? null : Encoding.UTF8.GetBytes(value), Has("flags") ? 0 : null)
        {
            LastRead = (Staging, Has("current") ? 7 : 6),
        };
        KeyEntry? liveKey = liveValue is null
            ? null
            : new KeyEntry("a", Encoding.UTF8.GetBytes(liveValue))
            {
                Index = 7,
                Flags = 42,
                IsLocked = Has("locked"),
                IsRejected = Has("rejected"),
            };

        KeyState state = edit.Compare(liveKey, Has("stale") || Has("current"), Has("force"), maxValueBytes: 4);

        Assert.Equal(expected, $"{state}");

        bool Has(string fact) => facts.Split(' ').Contains(fact);
    }

    [Fact]
    public void Equal_duplicates_count_once_and_keep_their_last_read()
    {
        KeyEdit[] edits = [new("a", [1]), new("A", [2]), new("a", [1]) { LastRead = (Staging, 7) }, new("a", [1])];

        Assert.Equal([edits[2], edits[1]], KeyEdit.GetDistinct(edits));
    }

    [Fact]
    public void Different_duplicates_are_refused()
    {
        Assert.Throws<ConsulPetsException>(static () => KeyEdit.GetDistinct([new("a", [1]), new("a", [2])]));
        Assert.Throws<ConsulPetsException>(static () => KeyEdit.GetDistinct([new("a", [1]), new("a", [1], 5)]));
    }

    [Theory]
    [InlineData("||||", "|file|staging|shop|consul")]
    [InlineData("|file|staging||", "|file|staging|shop|consul")]
    [InlineData("||||other", "|file|staging|shop|other")]
    [InlineData("|||other|", "|file|staging|other|")]
    [InlineData("||prod||", "|file|prod||")]
    [InlineData("||prod||consul", "|file|prod||consul")]
    [InlineData("|other|||", "|other|||")]
    [InlineData("host:8500||||", "host:8500||||")]
    public void Key_supplies_only_what_surrounds_the_specified_place(string specified, string target) =>
        Assert.Equal(Parse(target), Staging.GetTarget(Parse(specified)));

    [Theory]
    [InlineData("||||", "host:8500||||")]
    [InlineData("||||consul", "||||consul")]
    public void Key_from_an_address_goes_back_there_unless_a_set_is_specified(string specified, string target) =>
        Assert.Equal(Parse(target), Parse("host:8500||||").GetTarget(Parse(specified)));

    [Fact]
    public void Cluster_is_recognized_by_its_servers_and_not_by_the_name_of_its_set()
    {
        Assert.True(Staging.IsSameAs(new DataLocation { Address = "host:8500", ServerIds = ["b", "c"] }));
        Assert.False(Staging.IsSameAs(Staging with { Context = "prod", ServerIds = ["c"] }));
    }

    private static DataLocation Parse(string text)
    {
        string?[] parts = [.. text.Split('|').Select(static part => part.Length == 0 ? null : part)];
        return new DataLocation
        {
            Address = parts[0],
            KubeConfig = parts[1],
            Context = parts[2],
            Namespace = parts[3],
            PetSet = parts[4],
        };
    }
}
