using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class StoredNameTests
{
    [Theory]
    [InlineData("6772C3BC6E", "gr\u00fcn")]
    [InlineData("6772FC6E", "gr\uFFFDFCn")]
    [InlineData("6772F66E", "gr\uFFFDF6n")]
    [InlineData("C3BCE282", "\u00fc\uFFFDE282")]
    public void Names_that_are_not_UTF8_stay_different(string bytes, string name) =>
        Assert.Equal(name, StoredName.Decode(Convert.FromHexString(bytes)));
}
