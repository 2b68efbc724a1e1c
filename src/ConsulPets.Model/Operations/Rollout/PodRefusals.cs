using System.Text.RegularExpressions;

namespace ConsulPets.Operations;

/// <summary>What it means that Kubernetes does not change a running Pod.</summary>
internal enum RefusalKind
{
    /// <summary>A running Pod cannot get the change, which says nothing against a new Pod.</summary>
    MethodUnavailable,

    /// <summary>The Pod's node cannot hold the new requests even if it is empty.</summary>
    NodeTooSmall,

    /// <summary>The change itself can be the reason, so a new Pod might not run.</summary>
    Unknown,
}

/// <summary>Lists the refusals of the API server that may lead to a new Pod. All others stop the command.</summary>
internal static partial class PodRefusals
{
    /// <returns>Null if the error is not a refusal of a patch or a resize, for example a temporary failure.</returns>
    public static RefusalKind? Classify(ConsulPetsException error)
    {
        if (error.Request is not { Verb: "patch", Resource: "pods" or "pods/resize" } request)
        {
            return null;
        }

        // A policy chooses its own status code and causes.
        if (Policy().IsMatch(request.Message) || error.FailedWebhook is not null || request.Code is 405 or 501)
        {
            return RefusalKind.MethodUnavailable;
        }

        bool isAboutConnection = request.Code is 401 or 408 or 409 or 429 or >= 500;
        if (isAboutConnection)
        {
            return null;
        }

        if (request.Causes.Any(static cause => cause.Reason == "NodeCapacity"))
        {
            return RefusalKind.NodeTooSmall;
        }

        bool concernsMethod =
            request.Causes.Count > 0
                ? request.Causes.All(ConcernsRunningPod)
                : error.ErrorId == ErrorId.KubernetesForbidden;
        return concernsMethod ? RefusalKind.MethodUnavailable : RefusalKind.Unknown;
    }

    // An invalid "spec" is another QoS class (kubernetes, pkg/apis/core/validation, ValidatePodResize). An invalid UID
    // means that the Pod was replaced meanwhile.
    private static bool ConcernsRunningPod(StatusCause cause) =>
        cause
            is { Reason: "UnsupportedPlatform" or "FieldValueForbidden" }
                or { Reason: "FieldValueInvalid", Field: "spec" or "metadata.uid" };

    // Only the text identifies webhooks, admission policies, OpenShift's constraints, and the features of a node.
    [GeneratedRegex(
        "denied (the )?request|does not support dry run|security context constraint|pod update requires features",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Policy();
}
