using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <content>The parameters that run something in a Pod.</content>
public sealed partial class TestConsulServiceCommand
{
    private ServiceArgument? callerPod;

    [Parameter]
    public SwitchParameter Deep { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PodCompleter))]
    public string? FromPod { get; set; }

    private TrafficRequest? CreateTrafficRequest(ObservedWorkload set)
    {
        if (callerPod is not null)
        {
            return new TrafficRequest(Deep, callerPod.ParsePod(set.Namespace));
        }

        return Deep ? new TrafficRequest(IsDeep: true, Caller: null) : null;
    }
}
