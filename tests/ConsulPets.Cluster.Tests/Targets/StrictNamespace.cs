using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>The rules that companies set for a namespace.</summary>
internal static class StrictNamespace
{
    /// <summary>The parameter of New-ConsulPetSet for servers that fit <see cref="MakeStrict"/>.</summary>
    public const string ServerResources =
        "-Resources @{ requests = @{ cpu = '200m'; memory = '512Mi' }; limits = @{ cpu = '800m'; memory = '1Gi' } }";

    /// <summary>The least memory of a container in <see cref="MakeStrict"/>, in MiB.</summary>
    public const int MinMemory = 144;

    private const string Name = "strict";

    /// <summary>
    /// Sets the Pod Security Standard "restricted", a LimitRange, and the quota of
    /// <see cref="SetQuotaWithOneSparePod"/>.
    /// </summary>
    public static void MakeStrict(this TestNamespace ns, int servers, bool hasSidecars)
    {
        ns.EnforceRestricted();
        ns.SetLimitRange(
            $"min: {{ cpu: 50m, memory: {MinMemory}Mi }}, maxLimitRequestRatio: {{ cpu: '4', memory: '2' }}"
        );
        ns.SetQuotaWithOneSparePod(servers, hasSidecars);
    }

    /// <summary>
    /// Sets a quota for servers with <see cref="ServerResources"/>, and one more Pod with the limits 500m and 256Mi.
    /// </summary>
    public static void SetQuotaWithOneSparePod(this TestNamespace ns, int servers, bool hasSidecars)
    {
        int sidecars = hasSidecars ? servers + 1 : 0;
        ns.SetQuota(
            pods: servers + 1,
            cpu: $"{(servers * 800) + 500 + (sidecars * SidecarInjector.Cpu)}m",
            memory: $"{(servers * 1024) + 256 + (sidecars * SidecarInjector.Memory)}Mi"
        );
    }

    public static void EnforceRestricted(this TestNamespace ns)
    {
        ns.Api.Patch(
            "namespaces",
            ns.Name,
            """{ "metadata": { "labels": { "pod-security.kubernetes.io/enforce": "restricted" } } }"""
        );
        Wait.Until(
            () => ns.Api.DryRunPod().Contains("violates PodSecurity", StringComparison.Ordinal),
            "the Pod Security Standard has no effect"
        );
    }

    /// <summary>Creates or changes the LimitRange for containers.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="limits">Its fields in YAML, for example <c>min: { cpu: 50m }, max: { cpu: '2' }</c>.</param>
    public static void SetLimitRange(this TestNamespace ns, string limits) =>
        ns.Api.Apply(
            $"apiVersion: v1\nkind: LimitRange\nmetadata: {{ name: {Name} }}\nspec: {{ limits: [{{ type: "
                + $"Container, {limits} }}] }}",
            "tests"
        );

    /// <summary>
    /// Creates or changes the quota. The amounts apply to requests and to limits, so each container must have both.
    /// </summary>
    public static void SetQuota(this TestNamespace ns, int pods, string cpu, string memory)
    {
        ns.Api.Apply(
            $$"""
            apiVersion: v1
            kind: ResourceQuota
            metadata: { name: {{Name}} }
            spec:
              hard: { pods: '{{pods}}', requests.cpu: '{{cpu}}', limits.cpu: '{{cpu}}', requests.memory: '{{memory}}', limits.memory: '{{memory}}' }
            """,
            "tests"
        );
        Wait.Until(
            () =>
            {
                JsonElement quota = ns.Api.Get("resourcequotas", Name);
                return quota.At("status").TryGetProperty("hard", out JsonElement enforcedLimits)
                    && JsonElement.DeepEquals(enforcedLimits, quota.At("spec.hard"));
            },
            "the quota has no effect"
        );
    }
}
