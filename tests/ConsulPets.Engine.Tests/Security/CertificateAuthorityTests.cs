using ConsulPets.Engine.Security;

namespace ConsulPets.Engine.Tests.Security;

public sealed class CertificateAuthorityTests
{
    [Fact]
    public void Failure_of_the_cryptography_names_the_step()
    {
        using CertificateAuthority ca = CertificateAuthority.Create("consul", DateTimeOffset.UtcNow);
        ConsulPetsException error = Assert.Throws<ConsulPetsException>(() =>
            ca.Reissue("not a certificate", DateTimeOffset.UtcNow)
        );
        Assert.Equal((ErrorId.CertificateNotCreated, "the certificate of the servers"), (error.ErrorId, error.Target));
    }
}
