using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class CertificateChecksTests
{
    [Fact]
    public void Servers_that_do_not_respond_are_not_said_to_lack_TLS()
    {
        PetSetObservation set = Given.Healthy().NoConsul();
        set = set with { Pods = [.. set.Pods.Select(static pod => pod with { TlsPort = null })] };

        ConsulPetSetCheck check = CheckInput.Of(set).Run().Single(static check => check.Name == "Certificates");

        Assert.Equal("The Pods declare no port for HTTPS.", check.Detail);
    }

    [Theory]
    [InlineData(3650, 31, CheckResult.Passed)]
    [InlineData(3650, 29, CheckResult.Warning)]
    [InlineData(3650, 7, CheckResult.Warning)]
    [InlineData(3650, 6.9, CheckResult.Failed)]
    [InlineData(90, 29, CheckResult.Passed)]
    [InlineData(90, 8, CheckResult.Warning)]
    [InlineData(3, 1, CheckResult.Passed)]
    [InlineData(3, 0.2, CheckResult.Failed)]
    public void Certificate_needs_attention_only_in_the_last_tenth_of_its_lifetime(
        double lifetimeDays,
        double remainingDays,
        CheckResult expected
    )
    {
        DateTimeOffset end = Given.Now.AddDays(remainingDays);
        var certificate = new ObservedCertificate("consul-0", end) { NotBefore = end.AddDays(-lifetimeDays) };

        CheckVerdict verdict = CertificateChecks.CheckServerCertificates(
            CheckInput.Healthy().Observation,
            [certificate]
        );

        Assert.Equal(expected, verdict.Result);
    }

    [Fact]
    public void Certificate_that_expires_soon_is_not_called_expired()
    {
        CheckVerdict verdict = CertificateChecks.CheckServerCertificates(
            CheckInput.Healthy().Observation,
            [new("consul-0", Given.Now.AddDays(-1)), new("consul-1", Given.Now.AddDays(5))]
        );
        Assert.Matches(
            "^The certificate of consul-0 expired on 2026-11-21. .* of consul-1 expires on 2026-11-27",
            verdict.Detail
        );
        Assert.Equal(["consul-0", "consul-1"], verdict.Target);
    }
}
