using System.Globalization;

namespace ConsulPets.Model.Tests.Observing;

public class PodNamingTests
{
    [Theory]
    [InlineData("consul-0", "consul", 0)]
    [InlineData("consul-12", "consul", 12)]
    [InlineData("consul-east-1", "consul-east", 1)]
    [InlineData("consul-01", "consul", null)]
    [InlineData("consul-00", "consul", null)]
    [InlineData("consul-", "consul", null)]
    [InlineData("consul", "consul", null)]
    [InlineData("consul-x", "consul", null)]
    [InlineData("consul--1", "consul", null)]
    [InlineData("consul- 1", "consul", null)]
    [InlineData("consul-+1", "consul", null)]
    [InlineData("consul-99999999999", "consul", null)]
    [InlineData("consul-east-1", "consul", null)]
    [InlineData("Consul-1", "consul", null)]
    [InlineData("consul-٣", "consul", null)]
    public void Ordinal_is_read_only_from_names_of_the_set(string pod, string set, int? ordinal) =>
        Assert.Equal(ordinal, PodNaming.ParseOrdinal(pod, set));

    [Fact]
    public void Every_ordinal_of_a_set_is_read()
    {
        foreach (int ordinal in Enumerable.Range(0, 1200))
        {
            Assert.Equal(
                ordinal,
                PodNaming.ParseOrdinal(string.Create(CultureInfo.InvariantCulture, $"consul-{ordinal}"), "consul")
            );
            Assert.Equal(
                ordinal,
                PodNaming.ParseClaimOrdinal(
                    string.Create(CultureInfo.InvariantCulture, $"data-consul-{ordinal}"),
                    "data",
                    "consul"
                )
            );
        }
    }

    [Theory]
    [InlineData("data-consul-1", "data", "consul", 1)]
    [InlineData("data-default-consul-server-2", "data-default", "consul-server", 2)]
    [InlineData("data-consul-1", "logs", "consul", null)]
    [InlineData("data-other-1", "data", "consul", null)]
    [InlineData("data-consul-one", "data", "consul", null)]
    public void Ordinal_of_a_claim_requires_template_and_set(string claim, string template, string set, int? ordinal) =>
        Assert.Equal(ordinal, PodNaming.ParseClaimOrdinal(claim, template, set));

    [Theory]
    [InlineData("cattle-wkhkr", true)]
    [InlineData("cattle-24567", true)]
    [InlineData("cattle-aeiou", false)]
    [InlineData("cattle-b0c1d", false)]
    [InlineData("cattle-bcdf", false)]
    [InlineData("cattle-bcdfgh", false)]
    [InlineData("cattle_bcdfg", false)]
    [InlineData("battle-bcdfg", false)]
    [InlineData("cattle-BCDFG", false)]
    public void Pod_name_of_a_DaemonSet_ends_with_five_characters_of_Kubernetes_alphabet(string name, bool expected) =>
        Assert.Equal(expected, PodNaming.IsFromDaemonSet(name, "cattle"));

    [Theory]
    [InlineData("consul-2", "consul-10")]
    [InlineData("consul-9", "consul-10")]
    [InlineData("consul", "consul-0")]
    [InlineData("a-10", "b-2")]
    public void Names_are_sorted_by_number(string first, string second)
    {
        Assert.True(PodNameComparer.Instance.Compare(first, second) < 0);
        Assert.True(PodNameComparer.Instance.Compare(second, first) > 0);
    }

    [Fact]
    public void Order_of_names_is_total()
    {
        const int Seed = 20161122;
        var random = new Random(Seed);
        string[] names =
        [
            .. Enumerable.Range(0, 60).Select(_ => Name(random)),
            "",
            "0",
            "00",
            "consul-1",
            "consul-01",
            new string('9', 40),
            "a" + new string('1', 18),
            "a" + new string('1', 19),
        ];
        foreach (string a in names)
        {
            foreach (string b in names)
            {
                int ab = Math.Sign(PodNameComparer.Instance.Compare(a, b));
                Assert.True(
                    ab == -Math.Sign(PodNameComparer.Instance.Compare(b, a)),
                    $"seed {Seed}: '{a}', '{b}': not antisymmetric"
                );
                Assert.True((ab == 0) == (a == b), $"seed {Seed}: '{a}', '{b}': equal only if the same");
                foreach (string c in names)
                {
                    bool isTransitive =
                        ab > 0
                        || PodNameComparer.Instance.Compare(b, c) > 0
                        || PodNameComparer.Instance.Compare(a, c) <= 0;
                    Assert.True(isTransitive, $"seed {Seed}: '{a}' <= '{b}' <= '{c}', and not '{a}' <= '{c}'");
                }
            }
        }
    }

    private static string Name(Random random) =>
        string.Concat(Enumerable.Range(0, random.Next(1, 6)).Select(_ => "ab-019"[random.Next(6)]));
}
