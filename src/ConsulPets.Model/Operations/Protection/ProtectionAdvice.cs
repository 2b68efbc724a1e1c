namespace ConsulPets.Operations;

/// <summary>What the user must know or do to protect a set.</summary>
internal static class ProtectionAdvice
{
    public const string IrreversibleWarning =
        "This cannot be undone: Undo-ConsulPetSet does not turn a feature off. "
        + "If the command is interrupted, run it again.";

    private static readonly (int Upgrade, SecurityFeature Feature, string Values)[] ChartValues =
    [
        (1, SecurityFeature.Gossip, "global.gossipEncryption.autoGenerate=true"),
        (
            1,
            SecurityFeature.Gossip,
            "server.extraConfig: \"encrypt_verify_incoming\": false, \"encrypt_verify_outgoing\": false"
        ),
        (
            1,
            SecurityFeature.Tls,
            "global.tls.enabled=true, global.tls.verify=false, global.tls.httpsOnly=false (roll out soon: "
                + "old Pods cannot restart)"
        ),
        (1, SecurityFeature.Acl, "global.acls.manageSystemACLs=true"),
        (1, SecurityFeature.Acl, "server.extraConfig: \"acl\": { \"default_policy\": \"allow\" }"),
        (2, SecurityFeature.Gossip, "server.extraConfig: remove \"encrypt_verify_outgoing\""),
        (2, SecurityFeature.Tls, "server.extraConfig: \"verify_outgoing\": true"),
        (3, SecurityFeature.Gossip, "server.extraConfig: remove \"encrypt_verify_incoming\""),
        (3, SecurityFeature.Tls, "global.tls.verify=true, global.tls.httpsOnly=true"),
        (3, SecurityFeature.Tls, "server.extraConfig: remove \"verify_outgoing\""),
        (3, SecurityFeature.Acl, "server.extraConfig: remove \"default_policy\""),
    ];

    /// <summary>Refuses a set whose configuration comes from a chart or a manifest.</summary>
    public static PlanRefusal CreateExternalConfigRefusal(
        ObservedWorkload workload,
        IReadOnlyList<SecurityFeature> features
    )
    {
        IEnumerable<string> upgrades = ChartValues
            .Where(value => features.Contains(value.Feature))
            .GroupBy(static value => value.Upgrade, static value => value.Values)
            .Select(
                static (values, index) => FormattableString.Invariant($"\n{index + 1}. {string.Join("\n   ", values)}")
            );
        string? gossipNote = features.Contains(SecurityFeature.Gossip)
            ? " Before step 2, all client agents need the gossip key, "
                + "with 'encrypt_verify_incoming' and 'encrypt_verify_outgoing' set to false."
            : null;
        string? tlsNote = features.Contains(SecurityFeature.Tls)
            ? " Step 1 closes the plain gRPC port. Sidecars cannot reach the servers until you replace their Pods."
            : null;
        return ProtectionPlanner.CreateRefusal(
            workload,
            $"its configuration comes from {workload.DeploymentTool ?? "a manifest"}",
            workload.IsFromChart
                ? $"{DescribeStep(workload, features)} Skip features that are already on. "
                    + "If the chart runs client agents, set client.extraConfig too. "
                    + $"Prepare all other clients after step 1.{gossipNote}{tlsNote}{string.Concat(upgrades)}"
                : "Change the configuration there, with one rollout for each stage. "
                    + "For the settings, run: Get-Help Protect-ConsulPetSet"
        );
    }

    private static string DescribeStep(ObservedWorkload workload, IReadOnlyList<SecurityFeature> features)
    {
        string step = ReleaseAdvice.FindRelease(workload) is null
            ? "For each step, apply the values with the update strategy OnDelete, and run Update-ConsulPetSet."
            : "For each step, set the values with Update-ConsulRelease.";
        bool lacksJob = workload.Partition > 0 && features.Contains(SecurityFeature.Acl);
        return lacksJob ? $"{step} Remove 'server.updatePartition', or the chart creates no tokens." : step;
    }

    /// <summary>Returns what the remaining rollouts mean for clients.</summary>
    public static IEnumerable<string> GetWarnings(ProtectionRequest request, ProtectionStages stages)
    {
        if (request.Features.Contains(SecurityFeature.Acl) && stages.Acl == ProtectionStage.Off)
        {
            yield return "As soon as the first server restarts, snapshots need a token, "
                + "and Consul rejects unknown tokens. In old versions such as 1.8, "
                + "restarted servers also fail DNS queries and stale reads until one of them is the leader.";
        }

        SecurityFeature[] enforcedFeatures =
        [
            .. request.Features.Where(feature => request.Enforce && stages[feature] != ProtectionStage.Required),
        ];
        if (enforcedFeatures.Length > 0)
        {
            string aclNote = enforcedFeatures.Contains(SecurityFeature.Acl)
                ? " DNS needs a policy for the anonymous token, and a service mesh needs intentions."
                : string.Empty;
            yield return $"Clients that do not use {ProtectionStages.Describe(enforcedFeatures)} lose access.{aclNote}";
        }
    }
}
