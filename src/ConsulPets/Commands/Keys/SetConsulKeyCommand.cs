using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Writes keys to Consul's key/value store.</summary>
[Cmdlet(VerbsCommon.Set, "ConsulKey", SupportsShouldProcess = true)]
[OutputType(typeof(ConsulKey))]
public sealed class SetConsulKeyCommand : KeyEditCmdlet
{
    private bool hasPipedValue;
    private bool hasEarlierRow;
    private string? keyWithoutCell;

    // The binding by name lets a script block compute the name for each input object.
    [Parameter(Position = 0, ValueFromPipelineByPropertyName = true)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(LiteralKeyCompleter))]
    [NotKeyObject]
    public string? Key { get; set; }

    [Parameter(Position = 1)]
    public PSObject? Value { get; set; }

    [Parameter]
    [ValidateNotNull]
    public ulong? Flags { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public PSObject? InputObject { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    private protected override KeyEditKind Kind => KeyEditKind.Write;

    private protected override bool WritesResults => PassThru;

    private protected override void CollectInput()
    {
        KeyInput? input = InputObject is null ? null : new KeyInput(InputObject);
        bool hasKey = WasSpecified(nameof(Key));
        bool hasValue = WasSpecified(nameof(Value));
        if (input is null && !MyInvocation.ExpectingInput)
        {
            string name = KeyInput.RequireName(Key);
            Add(new KeyEdit(name, KeyInput.ToBytes(Value, name), Flags), null);
        }
        else if (hasKey && !hasValue && InputObject?.BaseObject is string or byte[])
        {
            AddPipedValue(KeyInput.RequireName(Key));
        }
        else if (input is { IsBlank: false })
        {
            if (keyWithoutCell is not null)
            {
                throw ErrorRecords.InvalidArgument(
                    $"The value of the key '{KeyInput.Show(keyWithoutCell)}' is missing or null. Nothing was changed.",
                    "Complete the row, or remove it. An empty value is ''.",
                    keyWithoutCell
                );
            }

            KeyEdit edit = input.ReadKey(SpecifiedLocation);
            if (hasKey && Key != edit.Name)
            {
                RefuseUnless(input.HasKey || HasScriptBlockArgument);
                edit = new KeyEdit(KeyInput.RequireName(Key));
            }

            // Import-Csv returns null for an empty cell at the end of the file, and for the cells that a row lacks.
            bool canBeLastCell = !hasValue && input.HasNullValue && hasEarlierRow;
            hasEarlierRow = true;
            keyWithoutCell = canBeLastCell ? edit.Name : null;
            byte[] value = hasValue ? KeyInput.ToBytes(Value, edit.Name) : input.ReadValue(edit.Name, canBeLastCell);
            ulong? flags = Flags ?? (edit.IsHeader ? null : input.ReadFlags(edit.Name));
            Add(edit with { Value = value, Flags = flags, CanBeCutOff = canBeLastCell }, input);
        }
    }

    private void AddPipedValue(string name)
    {
        RefuseUnless(!hasPipedValue);
        hasPipedValue = true;
        Add(new KeyEdit(name, KeyInput.ToBytes(InputObject, name), Flags), null);
    }

    private void RefuseUnless(bool isOneValue)
    {
        if (!isOneValue)
        {
            throw ErrorRecords.InvalidArgument(
                $"The pipeline does not have exactly one text for the key '{KeyInput.Show(Key!)}'. "
                    + "Nothing was changed.",
                "Specify the value with -Value. To read a whole file, use Get-Content -Raw.",
                Key
            );
        }
    }
}

/// <summary>Refuses a key in place of a name. As text, it would lose its pet set and its index.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NotKeyObjectAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData) =>
        inputData is not null && new KeyInput(PSObject.AsPSObject(inputData)) is { Text: null }
            ? throw new ArgumentTransformationMetadataException(
                "-Key takes one name. Pipe keys to the command instead, for example: $key | Set-ConsulKey -Value blue"
            )
            : inputData;
}
