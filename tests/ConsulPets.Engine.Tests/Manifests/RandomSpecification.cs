using System.Text.Json;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

/// <summary>Creates random parameters for New-ConsulPetSet.</summary>
internal static class RandomSpecification
{
    public static PetSetSpecification Make(int seed)
    {
        var random = new Random(seed);
        bool Maybe() => random.Next(2) == 0;
        T One<T>(params T[] of) => of[random.Next(of.Length)];
        string Labels(params string[] keys) =>
            JsonSerializer
                .Serialize(
                    keys.Where(_ => Maybe())
                        .ToDictionary(static key => key, _ => One("a", "true", "0123", "", "x.y-z", "1e3", "no"))
                )
                .Replace("{}", "null", StringComparison.Ordinal);
        PetSetKind kind = One(PetSetKind.StatefulSet, PetSetKind.StatefulSet, PetSetKind.DaemonSet);
        var specification = new PetSetSpecification
        {
            Name = One("consul", "c", "consul-east-2", "true"),
            Namespace = One("default", "infra"),
            Kind = kind,
            Replicas = One(1, 3, 5, 7),
            Image = One(
                "hashicorp/consul:1.21.4",
                "consul",
                "registry:5000/consul:latest",
                "hashicorp/consul@sha256:" + new string('a', 64)
            ),
            Datacenter = One("dc1", "1e3", "east"),
            StorageSize = One("10Gi", "1024Mi", "1500M", "1e9"),
            StorageClass = Maybe() ? null : One("standard", "fast"),
            Ephemeral = kind == PetSetKind.DaemonSet || Maybe(),
            ServerConfigJson = One(
                null,
                "{}",
                """{"limits":{"http_max_conns_per_client":0},"log_level":"no"}""",
                """{"retry_join":["10.0.0.1"],"autopilot":{"min_quorum":1}}""",
                """{"telemetry":{"prefix":"a\"b\\c\td \n#é"}}"""
            ),
            Security = new PetSetSecurity(Maybe(), Maybe(), Maybe()),
        };
        string[] settings =
        [
            "\"Resources\":"
                + One(
                    "null",
                    "{}",
                    """{"limits":{"cpu":"1000m","memory":"1024Mi"}}""",
                    """{"requests":{"cpu":1,"memory":"0.5Gi"}}"""
                ),
            "\"Toleration\":"
                + One(
                    "null",
                    """[{"key":"a","operator":"Exists"}]""",
                    """[{"key":"b","value":"true","effect":"NoExecute","tolerationSeconds":0}]"""
                ),
            "\"NodeSelector\":" + Labels("disk", "kubernetes.io/os"),
            "\"Label\":" + Labels("team", "example.com/cost-centre"),
            "\"Annotation\":" + Labels("prometheus.io/scrape", "note"),
            "\"PriorityClass\":" + (Maybe() ? "null" : "\"system-cluster-critical\""),
            "\"ImagePullSecret\":" + (Maybe() ? "null" : """["registry","other"]"""),
        ];
        return specification with
        {
            Template = GivenPods.Settings($"{{{string.Join(',', settings)}}}").Over(specification.Template),
        };
    }
}
