using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Compares the keys in Consul with a folder or a file.</summary>
[Cmdlet(VerbsData.Compare, "ConsulKey")]
[OutputType(typeof(ConsulKeyDifference), typeof(ConsulKeyLineDifference))]
public sealed class CompareConsulKeyCommand : KeySourceCmdlet
{
    [Parameter]
    public SwitchParameter Detailed { get; set; }

    private protected override bool ShowsLines => Detailed;

    protected override async Task ProcessAsync()
    {
        (_, _, DataSource target, KeyDifference[] differences) = await CompareAsync(
            prunes: Prefix is not null,
            comparer => comparer.CompareAllAsync(StopToken)
        );
        await WriteAllAsync(
            differences.Select(difference =>
                Detailed
                    ? new ConsulKeyLineDifference(difference, target.Location)
                    : new ConsulKeyDifference(difference, target.Location)
            )
        );

        // A pull request must not pass if the import after its merge would fail.
        KeyEditReport refusals = await KeyComparer.FindRefusalsAsync(target, differences, StopToken);
        foreach (ConsulPetsException error in refusals.CreateErrors())
        {
            await WriteErrorAsync(error);
        }
    }
}
