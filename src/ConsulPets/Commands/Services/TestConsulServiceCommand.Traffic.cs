using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <content>The parameters that run something in a Pod. No input from the pipeline can set them.</content>
public sealed partial class TestConsulServiceCommand
{
    [Parameter]
    public SwitchParameter Deep { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(PodCompleter))]
    public string? FromPod { get; set; }

    private TrafficRequest? CreateTrafficRequest(ObservedWorkload set)
    {
        if (WasSpecified(nameof(FromPod)))
        {
            return new TrafficRequest(Deep, CreateArgument(nameof(FromPod), FromPod).ParsePod(set.Namespace));
        }

        return Deep ? new TrafficRequest(IsDeep: true, Caller: null) : null;
    }
}
