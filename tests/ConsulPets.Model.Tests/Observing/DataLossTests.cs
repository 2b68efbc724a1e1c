using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Observing;

/// <summary>The StatefulSet is ten days old.</summary>
public sealed class DataLossTests
{
    private static readonly DateTimeOffset Created = Given.Now.AddDays(-10);
    private static readonly DateTimeOffset Yesterday = Given.Now.AddDays(-1);
    private static readonly PetSetObservation FirstClaims = WithClaimsFrom(Created, Created, Created);
    private static readonly PetSetObservation NewClaims = WithClaimsFrom(Yesterday, Yesterday, Yesterday);
    private static readonly PetSetObservation ReplacedClaims = WithClaimsFrom(
        Yesterday,
        Yesterday.AddMinutes(1),
        Yesterday.AddMinutes(2)
    );
    private static readonly DataHistory WithoutMesh = new() { Origins = [new("consul-0")] };

    [Fact]
    public void Data_that_began_on_later_claims_is_a_loss() =>
        Assert.Equal(Yesterday, DataLoss.Find(NewClaims, Since(Yesterday))?.Time);

    [Fact]
    public void Data_that_is_older_than_its_claims_is_no_loss() =>
        Assert.Null(DataLoss.Find(NewClaims, Since(Created)));

    [Fact]
    public void Slow_first_start_is_no_loss() => Assert.Null(DataLoss.Find(FirstClaims, Since(Yesterday)));

    [Fact]
    public void Emptied_volumes_are_a_loss_if_a_backup_is_older_than_the_data()
    {
        DatedBackup last = Backup(Yesterday.AddHours(-1));
        DataHistory history = Since(Yesterday) with { Backups = [Backup(Given.Now), last, Backup(Created.AddDays(1))] };

        Assert.Equal(last, DataLoss.Find(FirstClaims, history)?.LastBackup);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void Backup_after_an_earlier_loss_is_suggested_only_if_that_loss_was_dealt_with(
        bool isAccepted,
        bool isSuggested
    )
    {
        DatedBackup marked = Backup(Created.AddDays(1)) with { IsLastBeforeLoss = true };
        DataHistory history = Since(Yesterday) with { Backups = [Backup(Created.AddDays(3)), marked] };
        PetSetObservation set = FirstClaims.Workload(workload =>
            workload with
            {
                AcceptedLoss = isAccepted ? Created.AddDays(2) : null,
            }
        );

        Assert.Equal(isSuggested, DataLoss.Find(set, history)!.LastBackup is not null);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, true)]
    [InlineData(25, false, true)]
    public void Claims_from_the_first_day_are_a_loss_only_after_earlier_Pods(int hours, bool hadPods, bool isLoss)
    {
        DateTimeOffset time = Created.AddHours(hours);
        DataHistory history = Since(time) with { HasEarlierPods = hadPods };

        Assert.Equal(isLoss, DataLoss.Find(WithClaimsFrom(time, time, time), history) is not null);
    }

    [Fact]
    public void Late_claims_without_evidence_are_a_possible_loss()
    {
        DateTimeOffset time = Created.AddHours(1);
        DataHistory history = Since(time);

        Assert.Equal(time, DataLoss.FindPossible(WithClaimsFrom(time, time, time), history)?.Time);
        Assert.Null(DataLoss.FindPossible(FirstClaims, history));
    }

    [Fact]
    public void Second_loss_on_the_first_day_needs_no_Event()
    {
        DateTimeOffset time = Created.AddHours(2);
        PetSetObservation set = WithClaimsFrom(time, time, time)
            .Workload(static workload => workload with { AcceptedLoss = Created.AddHours(1) });

        Assert.NotNull(DataLoss.Find(set, Since(time)));
    }

    [Theory]
    [InlineData(-10, false)]
    [InlineData(-60, true)]
    [InlineData(10, true)]
    public void Claims_after_days_can_be_the_first_if_a_quota_changed_just_before(int minutes, bool isLoss)
    {
        DataHistory history = Since(Yesterday) with { QuotaChanges = [Yesterday.AddMinutes(minutes)] };

        Assert.Equal(isLoss, DataLoss.Find(NewClaims, history) is not null);
    }

    [Theory]
    [InlineData(true, 9, false)]
    [InlineData(true, 0, false)]
    [InlineData(true, 5, true)]
    [InlineData(false, 9, true)]
    public void Claims_after_days_can_be_the_first_if_the_only_edit_can_have_added_the_replicas(
        bool hasOneEdit,
        int dayOfEdit,
        bool isLoss
    )
    {
        PetSetObservation set = NewClaims.Workload(workload =>
            workload with
            {
                HasOneEdit = hasOneEdit,
                ChangedAt = Created.AddDays(dayOfEdit),
            }
        );

        Assert.Equal(isLoss, DataLoss.Find(set, Since(Yesterday)) is not null);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(60, true)]
    [InlineData(-60, true)]
    public void Claims_after_days_can_be_the_first_if_the_injector_reached_a_server_just_afterward(
        int minutes,
        bool isLoss
    )
    {
        DataHistory history = Since(Yesterday) with { InjectorStart = Yesterday.AddMinutes(minutes) };

        Assert.Equal(isLoss, DataLoss.Find(NewClaims, history) is not null);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    public void Injector_shows_a_loss_on_the_first_day_unless_it_is_from_an_earlier_installation(
        int minutes,
        bool isLoss
    )
    {
        DateTimeOffset time = Created.AddHours(1);
        DataHistory history = Since(time) with { InjectorStart = Created.AddMinutes(minutes) };

        Assert.Equal(isLoss, DataLoss.Find(WithClaimsFrom(time, time, time), history) is not null);
    }

    [Theory]
    [InlineData(false, CheckResult.Unknown, "EmptyStart", "Unknown")]
    [InlineData(true, CheckResult.Failed, "DataLost", "Degraded")]
    public void Late_claims_are_never_healthy_and_are_called_lost_only_after_earlier_servers(
        bool hadPods,
        CheckResult result,
        string cause,
        string status
    )
    {
        DataLoss? loss = DataLoss.Find(NewClaims, Since(Yesterday) with { HasEarlierPods = hadPods });

        CheckInput input = CheckInput.Of(NewClaims).Diagnosed(new() { Loss = loss });

        ConsulPetSetCheck first = input.Run()[0];
        Assert.Equal(("Data", result, cause), (first.Name, first.Result, first.Cause));
        Assert.Equal(status, PetSetHealth.Evaluate(input.Observation, new ServerMatcher(input.Observation)).Status);
    }

    [Fact]
    public void Claims_from_the_first_day_do_not_pass_if_the_Events_cannot_be_read()
    {
        DateTimeOffset time = Created.AddHours(1);
        DataHistory history = Since(time) with { HasEarlierPods = null };

        Assert.True(DataLoss.Find(WithClaimsFrom(time, time, time), history)?.IsInferred);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_known_loss_refuses_a_later_backup_and_explains_a_timeout(bool hadPods)
    {
        DataLoss loss = DataLoss.Find(NewClaims, Since(Yesterday) with { HasEarlierPods = hadPods })!;
        PetSetObservation set = NewClaims with { Cause = loss.ToCause(NewClaims.Workload) };
        var backup = new ConsulBackup
        {
            Name = "later.snap",
            PetSet = set.Workload.Name,
            Namespace = set.Workload.Namespace,
            Context = set.Context,
            Time = Given.Now.UtcDateTime,
            Size = 1,
            IsTested = true,
        };
        var request = new RestoreRequest(
            backup.Name,
            new() { Time = Given.Now },
            "previous.snap",
            Force: false,
            SkipTest: false
        )
        {
            Backup = backup,
        };
        var timeout = new ConsulPetsException(ErrorId.WaitTimedOut, "Timed out.", "Wait again.", "consul");

        Assert.Equal(hadPods, RestoreRules.CheckIsFromBeforeLoss(request, loss, set.Workload) is not null);
        Assert.Equal(hadPods, CauseErrors.Explain(timeout, set, "Wait-ConsulPetSet", []).HasCause);
    }

    [Fact]
    public void Renamed_release_with_late_claims_names_the_former_claims()
    {
        ObservedClaim former = FirstClaims.Claims[0] with { Name = "former" };

        DataLoss? loss = DataLoss.Find(NewClaims, Since(Yesterday) with { FormerClaims = [former] });

        Assert.Equal(["former"], loss?.FormerClaims);
    }

    [Fact]
    public void Second_loss_is_certain_and_the_user_chooses_the_backup()
    {
        DatedBackup marked = Backup(Created.AddDays(1)) with { IsLastBeforeLoss = true };
        DataHistory history = Since(Yesterday) with { Backups = [Backup(Created.AddDays(3)), marked] };

        Cause cause = DataLoss.Find(FirstClaims, history)!.ToCause(FirstClaims.Workload);

        Assert.StartsWith("The servers lost all data", cause.Detail, StringComparison.Ordinal);
        Assert.StartsWith("Get-ConsulBackup", cause.Fix?.ToCommandText(FirstClaims.Workload), StringComparison.Ordinal);
    }

    [Fact]
    public void Backup_of_a_removed_set_shows_no_loss() =>
        Assert.Null(DataLoss.Find(FirstClaims, Since(Created) with { Backups = [Backup(Created.AddDays(-1))] }));

    [Fact]
    public void Servers_without_volumes_may_start_empty() =>
        Assert.Null(
            DataLoss.Find(NewClaims.Pod("consul-0", static pod => pod with { KeepsData = false }), Since(Yesterday))
        );

    [Theory]
    [InlineData(0, false)]
    [InlineData(-1, true)]
    public void Acceptance_ends_only_the_losses_up_to_its_time(int hours, bool isReported)
    {
        PetSetObservation set = NewClaims.Workload(workload =>
            workload with
            {
                AcceptedLoss = Yesterday.AddHours(hours),
            }
        );

        Assert.Equal(isReported, DataLoss.Find(set, Since(Yesterday)) is not null);
    }

    [Fact]
    public void Without_a_mesh_claims_that_were_all_new_at_once_are_a_loss() =>
        Assert.Equal(Yesterday, DataLoss.Find(NewClaims, WithoutMesh)?.Time);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_a_mesh_claims_of_different_ages_are_a_loss_only_in_the_first_term(bool isFirstTerm) =>
        Assert.Equal(
            isFirstTerm,
            DataLoss.Find(ReplacedClaims, WithoutMesh with { IsFirstTerm = isFirstTerm }) is not null
        );

    [Fact]
    public void Server_with_an_earlier_trust_domain_is_a_survivor_even_after_an_acceptance()
    {
        DataOrigin earlier = new("consul-0") { TrustDomain = "earlier", Start = Created };
        DataOrigin later = new("consul-1") { TrustDomain = "later", Start = Yesterday };
        PetSetObservation set = FirstClaims.Workload(static workload => workload with { AcceptedLoss = Given.Now });

        Assert.Equal(["consul-0"], DataLoss.Find(set, new() { Origins = [earlier, later] })?.Survivors);
    }

    [Fact]
    public void Without_a_mesh_a_survivor_knows_servers_that_are_gone()
    {
        DataOrigin earlier = new("consul-0") { ServerIds = [Given.Id("consul-0"), "gone-1", "gone-2"] };
        DataOrigin later = new("consul-1") { ServerIds = [Given.Id("consul-0"), Given.Id("consul-1")] };

        Assert.Equal(["consul-0"], DataLoss.FindSurvivors(FirstClaims, [earlier, later]));
    }

    private static DataHistory Since(DateTimeOffset start) =>
        new() { Origins = [new("consul-0") { TrustDomain = "domain", Start = start }], HasEarlierPods = false };

    private static DatedBackup Backup(DateTimeOffset time) => new($"{time:o}", time, IsTested: true);

    private static PetSetObservation WithClaimsFrom(params DateTimeOffset[] times)
    {
        PetSetObservation set = Given.Healthy().Workload(static workload => workload with { Created = Created });
        IEnumerable<ObservedClaim> claims = set.Claims.Zip(times, static (claim, time) =>
            claim with
            {
                Created = time,
                Volume = $"pvc-{claim.Uid}",
            }
        );
        return set with { Claims = [.. claims] };
    }
}
