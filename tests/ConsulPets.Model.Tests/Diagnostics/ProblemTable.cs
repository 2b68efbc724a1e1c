namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Problems by name, each with the result, the detail, and the fix that a check must report.</summary>
internal sealed class ProblemTable
    : Dictionary<
        string,
        (Func<CheckInput, CheckInput> Make, string Check, CheckResult Result, string Detail, string? Fix)
    >
{
    public void AssertReported(string problem)
    {
        (Func<CheckInput, CheckInput> make, string name, CheckResult result, string detail, string? fix) = this[
            problem
        ];
        ConsulPetSetCheck check = make(CheckInput.Healthy())[name];
        Assert.True(check.Result == result, $"{check}");
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
        Assert.Equal(fix, check.Fix);
    }
}
