using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Health;

/// <summary>The changes that may pass. The key is a pattern for their names, and the value is the reason.</summary>
internal sealed class Excuses : Dictionary<string, string>
{
    /// <summary>Asserts that a command reports each change that has no excuse.</summary>
    public void AssertNoFalsePass(IEnumerable<ClusterChange> changes, Func<ClusterChange, bool> isReported)
    {
        ClusterChange[] faults =
        [
            .. changes.Where(change => !Keys.Any(pattern => Regex.IsMatch(change.Name, pattern))),
        ];
        Assert.NotEmpty(faults);
        string[] falsePasses = [.. faults.Where(change => !isReported(change)).Select(static change => change.Name)];
        Assert.True(falsePasses.Length == 0, $"These changes still pass:\n{string.Join('\n', falsePasses)}");
    }
}
