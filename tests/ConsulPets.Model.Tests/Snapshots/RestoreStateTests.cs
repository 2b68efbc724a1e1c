using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public class RestoreStateTests
{
    [Theory]
    [InlineData("/saved on monday/a.snap on vm", "/saved on monday/a.snap")]
    [InlineData("/a.snap on laptop", "/a.snap on the computer 'laptop'")]
    [InlineData("/a.snap", "/a.snap")]
    public void Only_another_computer_is_named(string stored, string shown)
    {
        var state = new RestoreState
        {
            Run = "1",
            File = "b.snap",
            Snapshot = "2-41-0",
            Previous = stored,
        };
        Assert.Equal(shown, state.DescribePrevious("vm"));
    }
}
