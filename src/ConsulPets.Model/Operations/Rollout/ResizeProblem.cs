namespace ConsulPets.Operations;

/// <summary>Why the kubelet has not given a container its new resources.</summary>
/// <param name="Reason">The reason of the Pod's condition. Empty if the kubelet has reported none.</param>
internal sealed record ResizeProblem(string Message, string Reason = "")
{
    /// <summary>Whether waiting cannot help.</summary>
    public bool IsFinal => Reason == "Infeasible" || IsBelowUsage;

    public bool IsNodeFull => Reason == "Deferred";

    // The reason is only "Error".
    private bool IsBelowUsage => Message.Contains("below current usage", StringComparison.Ordinal);

    // Up to Kubernetes 1.35, the reason "Infeasible" also stands for a node that is too small. So without the nodes,
    // only the text shows that a static policy of the kubelet or swap prevents the resize.
    private bool ConcernsRunningPod =>
        Message.Contains("Guaranteed Pods", StringComparison.Ordinal)
        || Message.Contains("swap", StringComparison.Ordinal);

    /// <returns>PodCommandFailed if a new Pod can have the resources. Otherwise, the error that stops.</returns>
    public ErrorId Classify(NodeRoom room)
    {
        // The kubelet also refuses a lower limit if it cannot read the memory in use.
        if (IsBelowUsage || Message.Contains("memory usage", StringComparison.Ordinal))
        {
            return ErrorId.MemoryLimitTooLow;
        }

        bool hasNode = room is NodeRoom.OwnNode or NodeRoom.OtherNode;
        bool allowsNewPod = Reason switch
        {
            "Deferred" => hasNode || room == NodeRoom.Unknown,
            "Infeasible" => hasNode || (room == NodeRoom.Unknown && ConcernsRunningPod),
            _ => false,
        };
        return allowsNewPod ? ErrorId.PodCommandFailed : ErrorId.ChangeRejected;
    }
}
