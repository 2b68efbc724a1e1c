using System.Text.Json;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>Creates random parameters for New-ConsulPetSet.</summary>
internal static class RandomSpecification
{
    public static PetSetSpecification Create(int seed)
    {
        var random = new Random(seed);
        bool NextBoolean() => random.Next(2) == 0;
        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
        string PickLabels(params string[] keys) =>
            JsonSerializer
                .Serialize(
                    keys.Where(_ => NextBoolean())
                        .ToDictionary(static key => key, _ => Pick("a", "true", "0123", "", "x.y-z", "1e3", "no"))
                )
                .Replace("{}", "null", StringComparison.Ordinal);
        PetSetKind kind = Pick(PetSetKind.StatefulSet, PetSetKind.StatefulSet, PetSetKind.DaemonSet);
        var specification = new PetSetSpecification
        {
            Name = Pick("consul", "c", "consul-east-2", "true"),
            Namespace = Pick("default", "infra"),
            Kind = kind,
            Replicas = Pick(1, 3, 5, 7),
            Image = Pick(
                "hashicorp/consul:1.21.4",
                "consul",
                "registry:5000/consul:latest",
                "hashicorp/consul@sha256:" + new string('a', 64)
            ),
            Datacenter = Pick("dc1", "1e3", "east"),
            StorageSize = Pick("10Gi", "1024Mi", "1500M", "1e9"),
            StorageClass = NextBoolean() ? null : Pick("standard", "fast"),
            Ephemeral = kind == PetSetKind.DaemonSet || NextBoolean(),
            ServerConfigJson = Pick(
                null,
                "{}",
                """{"limits":{"http_max_conns_per_client":0},"log_level":"no"}""",
                """{"retry_join":["10.0.0.1"],"autopilot":{"min_quorum":1}}""",
                """{"telemetry":{"prefix":"a\"b\\c\td \n#é"}}"""
            ),
            Security = new PetSetSecurity(NextBoolean(), NextBoolean(), NextBoolean()),
        };
        string[] settings =
        [
            "\"Resources\":"
                + Pick(
                    "null",
                    "{}",
                    """{"limits":{"cpu":"1000m","memory":"1024Mi"}}""",
                    """{"requests":{"cpu":1,"memory":"0.5Gi"}}"""
                ),
            "\"Toleration\":"
                + Pick(
                    "null",
                    """[{"key":"a","operator":"Exists"}]""",
                    """[{"key":"b","value":"true","effect":"NoExecute","tolerationSeconds":0}]"""
                ),
            "\"NodeSelector\":" + PickLabels("disk", "kubernetes.io/os"),
            "\"Label\":" + PickLabels("team", "example.com/cost-centre"),
            "\"Annotation\":" + PickLabels("prometheus.io/scrape", "note"),
            "\"PriorityClass\":" + (NextBoolean() ? "null" : "\"system-cluster-critical\""),
            "\"ImagePullSecret\":" + (NextBoolean() ? "null" : """["registry","other"]"""),
        ];
        return specification with
        {
            Template = GivenPods.Settings($"{{{string.Join(',', settings)}}}").ApplyTo(specification.Template),
        };
    }
}
