using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Deletes exactly the named or piped keys from Consul's key/value store.</summary>
[Cmdlet(VerbsCommon.Remove, "ConsulKey", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class RemoveConsulKeyCommand : KeyEditCmdlet
{
    // An array as the type would turn the name 007 into 7.
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [AllowNull]
    [ArgumentCompleter(typeof(LiteralKeyCompleter))]
    public PSObject? Key { get; set; }

    private protected override KeyEditKind Kind => KeyEditKind.Delete;

    private protected override void CollectInput()
    {
        // PowerShell accepts any object with a namespace here, such as a pet set, which would not become the target.
        if (MyInvocation.ExpectingInput && WasSpecified(nameof(Key)))
        {
            throw ErrorRecords.InvalidArgument(
                "-Key and input from the pipeline cannot be used together. Nothing was changed.",
                "Either pipe the keys or specify them. Specify a pet set with -PetSet.",
                nameof(Key)
            );
        }

        foreach (object? item in LanguagePrimitives.GetEnumerable(Key) ?? new[] { Key })
        {
            var input = new KeyInput(PSObject.AsPSObject(item ?? string.Empty));
            bool isEmptyLine = !WasSpecified(nameof(Key)) && input.IsBlank;
            if (!isEmptyLine)
            {
                Add(input.ReadKey(SpecifiedLocation), input);
            }
        }
    }
}
