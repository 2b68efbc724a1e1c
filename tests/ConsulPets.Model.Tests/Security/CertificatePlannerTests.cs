using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public class CertificatePlannerTests
{
    private static ServedCertificate Pet(int ordinal, string? serial, double? secondsAgo = null) =>
        new($"consul-{ordinal}", serial, secondsAgo is { } seconds ? Given.Now.AddSeconds(-seconds) : null);

    private static CertificateObservation Observe(bool isUnderWay, params ServedCertificate[] shown) =>
        new(Given.Healthy() with { ObservedAt = Given.Now }, "new", isUnderWay, shown);

    [Fact]
    public void A_rotation_starts_with_a_new_certificate_and_ends_when_all_servers_use_it()
    {
        Assert.Equal(CertificateRotationStep.Issue, CertificatePlanner.Decide(Observe(false), isStarted: false).Step);
        Assert.Equal(
            CertificateRotationStep.Finish,
            CertificatePlanner.Decide(Observe(true, Pet(0, "new"), Pet(1, "new"), Pet(2, "new")), isStarted: true).Step
        );
        Assert.True(CertificatePlanner.Decide(Observe(false), isStarted: true).IsDone);
    }

    [Theory]
    [InlineData("old", null, "consul-1")]
    [InlineData("old", 3.0, "consul-1")]
    [InlineData("old", 2.0, null)]
    [InlineData(null, null, null)]
    public void A_server_reloads_repeatedly_until_it_uses_the_new_certificate(
        string? serial,
        double? secondsAgo,
        string? told
    )
    {
        Decision<CertificateRotationStep> decision = CertificatePlanner.Decide(
            Observe(true, Pet(0, "new"), Pet(1, serial, secondsAgo), Pet(2, "new")),
            isStarted: true
        );
        Assert.Equal(told, decision.Target);
        Assert.Equal(told is null, decision.WaitReason?.Contains("consul-1", StringComparison.Ordinal) ?? false);
    }

    [Fact]
    public void A_rotation_waits_for_missing_servers() =>
        Assert.Equal(
            "2 of 3 servers are running",
            CertificatePlanner.Decide(Observe(true, Pet(0, "new"), Pet(1, "new")), isStarted: true).WaitReason
        );

    [Theory]
    [InlineData(-1, true, "Reload")]
    [InlineData(5, true, "Reload")]
    [InlineData(100, true, "")]
    [InlineData(5, false, "")]
    [InlineData(-1, false, "CertificateExpired")]
    public void Restart_first_needs_a_certificate_that_lasts(int hours, bool isRenewed, string expected)
    {
        Decision<CertificateRotationStep> decision = CertificatePlanner.DecideBeforeRestart(
            Given.Healthy(),
            [new("consul-0", Given.Now.AddHours(hours)) { IsRenewed = isRenewed }]
        );

        Assert.Equal(expected, $"{decision.Step}{decision.Refusal?.ErrorId}");
    }

    [Theory]
    [InlineData("old", CertificateRotationStep.Reload)]
    [InlineData("new", null)]
    [InlineData(null, null)]
    internal void Renewed_certificate_is_loaded_by_the_servers_that_respond(
        string? shown,
        CertificateRotationStep? step
    )
    {
        Decision<CertificateRotationStep> decision = CertificatePlanner.Reload(
            new(Given.Healthy(), "new", IsInProgress: false, [new("consul-0", shown, null)])
        );

        Assert.Equal((step, step is null), (decision.Step, decision.IsDone));
    }
}
