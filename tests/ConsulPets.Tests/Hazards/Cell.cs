using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hazards;

/// <summary>A row of <see cref="HazardTable"/>.</summary>
/// <param name="Add">Gives a healthy set the hazard.</param>
public sealed record Hazard(string Name, Action<HazardSet> Add, params Cell[] Cells);

/// <summary>What some commands do about a hazard.</summary>
/// <param name="Commands">Command lines. Each starts with the name of its cmdlet.</param>
public abstract record Cell(string[] Commands);

/// <summary>The hazard does not apply to these commands.</summary>
public sealed record Unaffected(string Reason, params string[] Commands) : Cell(Commands);

/// <summary>A cell that runs its commands, first without the hazard and then with it.</summary>
public abstract record TestedCell(string[] Commands) : Cell(Commands)
{
    /// <summary>Brings the set into the state that the commands need.</summary>
    public Action<HazardSet>? Given { get; init; }

    /// <summary>Adds the hazard, if these commands need another form of it.</summary>
    public Action<HazardSet>? Instead { get; init; }

    public void Run(HazardSet set, Hazard hazard, string command)
    {
        Given?.Invoke(set);
        ShellResult healthyResult = set.Shell.Ok($"{command} @kube -WhatIf");
        Assert.Empty(healthyResult.Warnings);
        string healthyPlan = set.Shell.Host.Screen;

        Add(set, Instead ?? hazard.Add);
        Check(set, $"{command} @kube", healthyPlan);
    }

    protected virtual void Add(HazardSet set, Action<HazardSet> hazard) => hazard(set);

    protected abstract void Check(HazardSet set, string command, string healthyPlan);

    /// <summary>
    /// Runs a command, and returns its writes except those of its Lease, its Events, and its helper Pods.
    /// </summary>
    protected static (ShellResult Result, FakeRequest[] Writes) Confirm(
        HazardSet set,
        string command,
        string confirm = "-Confirm:$false"
    )
    {
        int earlierWriteCount = set.Server.Writes.Count;
        ShellResult result = set.Shell.Run($"{command} {confirm} -TimeoutSeconds 5");
        FakeRequest[] writes =
        [
            .. set
                .Server.Writes.Skip(earlierWriteCount)
                .Where(static write => !Regex.IsMatch(write.Path, "/(leases|events)|/pods$|-image-check$")),
        ];
        return (result, writes);
    }
}

/// <summary>The commands fail with an error ID, and change nothing.</summary>
public sealed record Refused(string ErrorId, params string[] Commands) : TestedCell(Commands)
{
    protected override void Check(HazardSet set, string command, string healthyPlan)
    {
        (ShellResult result, FakeRequest[] writes) = Confirm(set, command);
        Assert.True(result.ErrorId == ErrorId, $"{result.ErrorId}: {string.Concat(result.Errors)}");
        Assert.Empty(writes);
    }
}

/// <summary>The plan of the commands says something that it does not say for a healthy set.</summary>
public sealed record Says(string Pattern, params string[] Commands) : TestedCell(Commands)
{
    protected override void Check(HazardSet set, string command, string healthyPlan)
    {
        Assert.DoesNotMatch(Pattern, healthyPlan);
        set.Shell.Ok($"{command} -WhatIf");
        Assert.Matches(Pattern, Regex.Replace(set.Shell.Host.Screen[healthyPlan.Length..], @"\s+", " "));
    }
}

/// <summary>
/// The commands send a request before they stop a server or delete a volume. The request is denied, which ends them.
/// </summary>
public sealed record FirstSends(string Method, string Path, params string[] Commands) : TestedCell(Commands)
{
    protected override void Check(HazardSet set, string command, string healthyPlan)
    {
        bool isSent = false;
        set.Server.On(Method, Path, call =>
        {
            isSent = true;
            return call.StatusAsync(403, "Forbidden", "Permission denied");
        });

        (ShellResult result, FakeRequest[] writes) = Confirm(set, command);

        Assert.True(isSent, string.Concat(result.Errors));
        Assert.DoesNotContain(writes, static write =>
            Regex.IsMatch(write.Path, @"/(pods|persistentvolumeclaims)/[\w-]+(/eviction)?$")
        );
    }
}

/// <summary>
/// The hazard appears while the commands wait at their prompt. They fail with an error ID, and change nothing.
/// </summary>
public sealed record RefusedAfterPrompt(string ErrorId, params string[] Commands) : TestedCell(Commands)
{
    protected override void Add(HazardSet set, Action<HazardSet> hazard) =>
        set.Shell.Host.OnQuestion = () => hazard(set);

    protected override void Check(HazardSet set, string command, string healthyPlan)
    {
        (ShellResult result, FakeRequest[] writes) = Confirm(set, command, "-Confirm");
        Assert.True(result.ErrorId == ErrorId, $"{result.ErrorId}: {string.Concat(result.Errors)}");
        Assert.NotEmpty(set.Shell.Host.Questions);
        Assert.Empty(writes);
    }
}
