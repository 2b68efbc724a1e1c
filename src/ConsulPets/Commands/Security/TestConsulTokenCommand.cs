using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Security;
using ConsulPets.Hosting;
using ConsulPets.Security;

namespace ConsulPets.Commands;

/// <summary>Asks Consul whether an ACL token has permissions.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulToken")]
[OutputType(typeof(ConsulTokenTest), typeof(bool))]
public sealed class TestConsulTokenCommand : DataCmdlet
{
    [Parameter(Position = 0)]
    [ValidateGateArgument]
    public string? Name { get; set; }

    [Parameter(Position = 1, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(IsGateArgument = true)]
    public PetSetReference? PetSet { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateGateArgument]
    public string? AccessorId { get; set; }

    [Parameter]
    public SwitchParameter Anonymous { get; set; }

    [Parameter]
    [ValidateGateArgument]
    public string[] ReadKey { get; set; } = [];

    [Parameter]
    [ValidateGateArgument]
    public string[] WriteKey { get; set; } = [];

    [Parameter]
    [ValidateGateArgument]
    public string[] Service { get; set; } = [];

    [Parameter]
    public SwitchParameter Lock { get; set; }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? Address;

    private protected override bool IsGate => Quiet;

    protected override async Task ProcessAsync()
    {
        ConsulTokenTest[] results;
        try
        {
            results = await TestAsync();
        }
        catch (ConsulPetsException)
        {
            await AnswerAsync(false);
            throw;
        }

        await AnswerAsync(results.All(static result => result.Result == ConsulTokenResult.Allowed));
        if (!Quiet)
        {
            await WriteAllAsync(results);
        }
    }

    private async Task<ConsulTokenTest[]> TestAsync()
    {
        Resolver.CheckInput(PetSet);
        string? name = Name ?? AccessorId;
        var request = new TokenRequest(name ?? string.Empty)
        {
            ReadKeys = ReadKey,
            WriteKeys = WriteKey,
            Services = Service,
            HoldsLocks = Lock,
        };
        CheckParameters(request);
        DataSource source = await OpenSourceAsync(BoundLocation, PetSet, ReadOrder.PreferLeader);
        ConsulClient tested = Anonymous ? source.Agent.WithoutToken() : source.Agent;
        if (name is not null)
        {
            tested = await TokenTester.ConnectAsync(source, name, StopToken);
        }

        return await new TokenTester(source, tested).TestAsync(request, StopToken);
    }

    // PowerShell would skip the statement of a gate whose parameters fit no parameter set.
    private void CheckParameters(TokenRequest request)
    {
        string command = MyInvocation.MyCommand.Name;
        request.CheckNames()?.Throw(command);
        if (!request.HasPermissions)
        {
            throw ErrorRecords.InvalidArgument(
                "No permission is specified.",
                "Specify -ReadKey, -WriteKey, -Service, or -Lock.",
                command
            );
        }

        bool[] selections = [Name is not null, AccessorId is not null, Anonymous];
        bool hasUnknownInput = MyInvocation.ExpectingInput && PetSet is { Text: not null };
        if (hasUnknownInput && Token is null && !selections.Contains(true))
        {
            throw ErrorRecords.InvalidArgument(
                "The object from the pipeline has no AccessorId, so it does not select a token.",
                "Pipe tokens from Get-ConsulToken, or specify -Name.",
                command
            );
        }

        if (selections.Count(static isSelected => isSelected) > 1)
        {
            throw ErrorRecords.InvalidArgument(
                "-Name, -AccessorId, and -Anonymous cannot be used together.",
                "Specify only one of these parameters.",
                command
            );
        }
    }
}
