using ConsulPets.Creation;

namespace ConsulPets.Model.Tests.Security;

public sealed class InheritedAclsTests
{
    [Theory]
    [InlineData(true, true, true, "add -Acl.", "add -Acl:$false.")]
    [InlineData(true, true, false, "restore them", "add -Acl:$false.")]
    [InlineData(false, true, true, "add -Acl.", "add -Acl:$false.")]
    [InlineData(false, false, false, "add -Secure.", "add -Insecure.")]
    public void Advice_keeps_the_other_protections(bool gossip, bool tls, bool acl, string withAcls, string without)
    {
        var security = new PetSetSecurity(gossip, tls, acl);

        string advice = $"{DefaultProtections.CheckInheritedAcls("consul", security, dataHasAcls: !acl)!.Advice}";

        Assert.Contains(withAcls, advice, StringComparison.Ordinal);
        Assert.Contains(without, advice, StringComparison.Ordinal);
    }
}
