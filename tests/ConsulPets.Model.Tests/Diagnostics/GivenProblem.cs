using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Parts of the problems that the tests of several checks use.</summary>
internal static class GivenProblem
{
    public const string Wait = "Wait-ConsulPetSet consul -For Stable";

    public static ObservedPod Waiting(ObservedPod pod, string phase, string? detail) =>
        pod with
        {
            Ready = false,
            Running = false,
            Phase = phase,
            PhaseDetail = detail,
        };

    public static CheckInput Old(CheckInput around, params string[] names) =>
        around.WithObservation(observation => observation.Outdated(names));

    public static ObservedFailure CannotList(string resource) =>
        new(
            ErrorId.KubernetesForbidden,
            "may not",
            $"Ask for the right: verb 'list' on '{resource}' in namespace 'default'"
        );

    public static ObservedFailure TokenWithout(string permission) =>
        new(
            ErrorId.ConsulPermissionDenied,
            "Consul refused the token.",
            $"Specify a token with the permission {permission}: -Token"
        );
}
