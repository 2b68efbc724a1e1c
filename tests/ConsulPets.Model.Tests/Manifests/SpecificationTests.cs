using System.Text.RegularExpressions;
using ConsulPets.Manifests;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Manifests;

public class SpecificationTests
{
    [Theory]
    [InlineData("consul", true)]
    [InlineData("c", true)]
    [InlineData("consul-east-2", true)]
    [InlineData("", false)]
    [InlineData("Consul", false)]
    [InlineData("consul.east", false)]
    [InlineData("consul_east", false)]
    [InlineData("2consul", false)]
    [InlineData("-consul", false)]
    [InlineData("consul-", false)]
    [InlineData("cönsul", false)]
    [InlineData("con sul", false)]
    public void A_name_must_be_a_valid_host_name(string name, bool isAllowed)
    {
        PlanRefusal? refusal = PetSetSpecificationRules.CheckName(name);
        Assert.Equal(isAllowed, refusal is null);
        Assert.True(
            refusal is null
                || (
                    refusal.ErrorId == ErrorId.NameInvalid
                    && refusal.Message.Contains($"'{name}'", StringComparison.Ordinal)
                )
        );
    }

    [Fact]
    public void Names_follow_RFC_1035_with_a_shorter_length()
    {
        for (int seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            string name = string.Concat(
                Enumerable
                    .Range(0, random.Next(60))
                    .Select(_ => random.Next(12) == 0 ? "-_.A"[random.Next(4)] : "ab09"[random.Next(4)])
            );
            bool isLabel = Regex.IsMatch(name, "^[a-z]([-a-z0-9]*[a-z0-9])?$") && name.Length <= 52;
            Assert.True(isLabel == (PetSetSpecificationRules.CheckName(name) is null), $"seed {seed}: '{name}'");
        }
    }

    [Theory]
    [InlineData(1, false, null)]
    [InlineData(3, false, null)]
    [InlineData(5, false, null)]
    [InlineData(2, false, ErrorId.EvenReplicas)]
    [InlineData(4, false, ErrorId.EvenReplicas)]
    [InlineData(4, true, null)]
    [InlineData(0, false, ErrorId.ReplicasInvalid)]
    [InlineData(0, true, ErrorId.ReplicasInvalid)]
    [InlineData(-1, true, ErrorId.ReplicasInvalid)]
    public void An_even_size_requires_Force(int replicas, bool force, ErrorId? refusal) =>
        Assert.Equal(refusal, SizeRules.CheckReplicas(replicas, force)?.ErrorId);

    [Fact]
    public void The_refusal_of_an_even_size_contains_the_numbers() =>
        Assert.Equal(
            "4 servers tolerate the same number of failures as 3 servers.",
            SizeRules.CheckReplicas(4, false)?.Message
        );

    [Theory]
    [InlineData("consul", null, "consul")]
    [InlineData("infra/consul", "infra", "consul")]
    [InlineData("con*", null, "con*")]
    public void A_reference_is_a_name_with_an_optional_namespace(string text, string? namespaceName, string name)
    {
        var reference = new PetSetReference(text);
        Assert.Equal((namespaceName, name, text), (reference.Namespace, reference.Name, reference.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("infra/")]
    [InlineData("/")]
    public void A_reference_without_a_name_is_refused(string text) =>
        Assert.ThrowsAny<ArgumentException>(() => new PetSetReference(text));

    [Fact]
    public void A_set_refers_to_itself()
    {
        var reference = new PetSetReference(Given.Healthy().ToPetSet());
        Assert.Equal(("default", "consul"), (reference.Namespace, reference.Name));
    }

    [Fact]
    public void An_object_shows_its_name_as_text()
    {
        PetSetObservation observation = Given.Healthy();
        Assert.Equal("consul", observation.ToPetSet().ToString());
        Assert.Equal("consul-0", observation.ToPets()[0].ToString());
        Assert.Equal("consul-0", observation.ToMembers()[0].ToString());
    }
}
