namespace ConsulPets.Cluster.Tests;

/// <summary>A test that runs only on the sandbox.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SandboxFactAttribute : FactAttribute
{
    public bool NeedsKubectl { get; set; }

    public override string? Skip =>
        TestCluster.SkipReason(ClusterKind.Sandbox) ?? (NeedsKubectl ? Kubectl.SkipReason : null);
}

[AttributeUsage(AttributeTargets.Method)]
public sealed class SandboxTheoryAttribute : TheoryAttribute
{
    public override string? Skip => TestCluster.SkipReason(ClusterKind.Sandbox);
}
