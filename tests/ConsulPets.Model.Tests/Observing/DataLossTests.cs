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
    public void Data_that_began_on_later_claims_is_a_possible_loss() =>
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
    [InlineData(4, false)]
    [InlineData(6, true)]
    public void Later_claims_are_a_possible_loss_unless_they_came_within_minutes(int minutes, bool isReported)
    {
        DateTimeOffset time = Created.AddMinutes(minutes);

        Assert.Equal(isReported, DataLoss.Find(WithClaimsFrom(time, time, time), Since(time)) is { IsInferred: true });
    }

    [Fact]
    public void Other_identity_is_a_loss_on_the_first_claims_and_after_any_acceptance()
    {
        PetSetObservation set = Recorded(FirstClaims, "earlier");
        PetSetObservation acceptedSet = set.Workload(static workload => workload with { AcceptedLoss = Given.Now });

        Assert.True(DataLoss.Find(set, Since(Yesterday)) is { IsInferred: false } loss && loss.Time == Yesterday);
        Assert.True(DataLoss.Find(acceptedSet, Since(Yesterday)) is { IsInferred: false, Time: null });
    }

    [Fact]
    public void Data_that_is_older_than_the_set_does_not_date_the_loss()
    {
        PetSetObservation set = Recorded(FirstClaims, "earlier");

        Cause cause = DataLoss.Find(set, Since(Created.AddDays(-1)))!.ToCause(set.Workload);

        Assert.Contains("snapshot of another cluster", cause.Detail, StringComparison.Ordinal);
        Assert.Contains($"data-identity=domain/{set.Workload.Uid}", cause.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(null, false)]
    [InlineData(false, true)]
    public void Equal_identity_ends_all_doubt_unless_other_servers_can_have_it(bool? isOwn, bool isLoss)
    {
        DataHistory history = Since(Yesterday, isOwn) with { Backups = [Backup(Created.AddDays(1))] };

        Assert.Equal(isLoss, DataLoss.Find(Recorded(NewClaims, "domain"), history) is not null);
    }

    [Fact]
    public void Record_does_not_count_after_the_set_has_become_a_secondary_datacenter() =>
        Assert.Null(DataLoss.Find(Recorded(FirstClaims, "earlier"), Since(Created, isOwn: false)));

    [Theory]
    [InlineData("domain", false)]
    [InlineData("third", true)]
    public void Unfinished_restore_excuses_only_its_own_data(string restored, bool isLoss)
    {
        PetSetObservation set = Recorded(FirstClaims, "earlier")
            .Workload(workload => workload with { RestoredIdentity = restored });

        Assert.Equal(isLoss, DataLoss.Find(set, Since(Yesterday)) is not null);
    }

    [Theory]
    [InlineData("domain", false)]
    [InlineData("other", true)]
    public void Later_snapshot_ends_a_loss_unless_it_is_from_the_empty_servers(string domain, bool isRepaired)
    {
        DataLoss loss = DataLoss.Find(Recorded(FirstClaims, "earlier"), Since(Yesterday))!;

        Assert.Equal(isRepaired, loss.IsRepairedBy(Given.Now, domain));
    }

    [Fact]
    public void Identity_is_recorded_only_if_it_is_known_to_hide_no_loss()
    {
        DataHistory history = Since(Yesterday);
        PetSetObservation withoutVolume = FirstClaims.Pod("consul-0", static pod => pod with { KeepsData = false });

        Assert.Equal("domain", DataIdentity.FindRecordable(FirstClaims, history));
        Assert.Null(DataIdentity.FindRecordable(NewClaims, history));
        Assert.Null(DataIdentity.FindRecordable(withoutVolume, history));
        Assert.Null(DataIdentity.FindRecordable(FirstClaims, history with { LacksEvidence = true }));
        Assert.Null(DataIdentity.FindRecordable(FirstClaims, Since(Yesterday, isOwn: null)));
        Assert.Null(DataIdentity.FindRecordable(Recorded(FirstClaims, "earlier"), history));
    }

    [Fact]
    public void Undated_identity_is_not_recorded_while_a_backup_or_the_claims_can_still_show_a_loss()
    {
        var history = new DataHistory { Origins = [Since(Yesterday).Origins[0] with { Start = null }] };

        Assert.Equal("domain", DataIdentity.FindRecordable(FirstClaims, history));
        Assert.Null(DataIdentity.FindRecordable(FirstClaims, history with { Backups = [Backup(Yesterday)] }));
        Assert.Null(DataIdentity.FindRecordable(ReplacedClaims, history));
    }

    [Fact]
    public void Acceptance_records_no_identity_that_other_servers_can_have() =>
        Assert.Null(DataLoss.Find(NewClaims, Since(Yesterday, isOwn: null))!.Identity);

    [Fact]
    public void Restore_keeps_a_record_if_no_server_reports_the_identity()
    {
        PetSetObservation set = Recorded(FirstClaims, "earlier")
            .Workload(static workload => workload with { RestoredIdentity = "restored" });

        Assert.Equal("restored", DataIdentity.FindAfterRestore(set, new DataHistory()));
    }

    [Theory]
    [InlineData("PrimaryDatacenter", "dc1", true)]
    [InlineData("PrimaryDatacenter", "", true)]
    [InlineData("PrimaryDatacenter", "other", false)]
    [InlineData("ConnectCAConfig.cluster_id", "pinned", false)]
    public void Only_a_primary_datacenter_without_a_cluster_ID_has_its_own_identity(
        string name,
        string value,
        bool isOwn
    )
    {
        var settings = new Dictionary<string, string> { ["Datacenter"] = "dc1", [name] = value };

        Assert.Equal(isOwn, DataIdentity.ChoosesTrustDomain(settings));
    }

    [Theory]
    [InlineData(false, CheckResult.Unknown, "EmptyStart", "Unknown")]
    [InlineData(true, CheckResult.Failed, "DataLost", "Degraded")]
    public void Late_claims_are_never_healthy_and_are_called_lost_only_with_a_record(
        bool hasRecord,
        CheckResult result,
        string cause,
        string status
    )
    {
        DataLoss? loss = DataLoss.Find(Recorded(NewClaims, hasRecord ? "earlier" : null), Since(Yesterday));

        CheckInput input = CheckInput.Of(NewClaims).Diagnosed(new() { Loss = loss });

        ConsulPetSetCheck first = input.Run()[0];
        Assert.Equal(("Data", result, cause), (first.Name, first.Result, first.Cause));
        Assert.Equal(status, PetSetHealth.Evaluate(input.Observation, new ServerMatcher(input.Observation)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_known_loss_refuses_a_later_backup_and_explains_a_timeout(bool hasRecord)
    {
        DataLoss loss = DataLoss.Find(Recorded(NewClaims, hasRecord ? "earlier" : null), Since(Yesterday))!;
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

        Assert.Equal(hasRecord, RestoreRules.CheckIsFromBeforeLoss(request, loss, set.Workload) is not null);
        Assert.Equal(hasRecord, CauseErrors.Explain(timeout, set, "Wait-ConsulPetSet", []).HasCause);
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

    [Theory]
    [InlineData(null, false)]
    [InlineData("the Helm release 'consul'", true)]
    public void Backup_of_an_earlier_StatefulSet_shows_a_loss_only_if_a_tool_has_created_it_again(
        string? tool,
        bool isLoss
    )
    {
        PetSetObservation set = FirstClaims.Workload(workload => workload with { DeploymentTool = tool });
        DatedBackup[] backups = [Backup(Created.AddDays(-1))];

        Assert.Equal(isLoss, DataLoss.Find(set, Since(Created) with { Backups = backups }) is not null);
        Assert.Equal(isLoss, DataLoss.Find(set, WithoutMesh with { Backups = backups }) is not null);
    }

    [Fact]
    public void Backup_shows_a_loss_from_before_the_StatefulSet_but_is_not_suggested()
    {
        PetSetObservation set = FirstClaims.Workload(static workload => workload with { Created = Given.Now });

        DataLoss? loss = DataLoss.Find(set, Since(Yesterday) with { Backups = [Backup(Created.AddDays(1))] });

        Assert.NotNull(loss);
        Assert.Null(loss.LastBackup);
    }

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

    private static DataHistory Since(DateTimeOffset start, bool? isOwn = true) =>
        new()
        {
            Origins =
            [
                new("consul-0")
                {
                    TrustDomain = "domain",
                    HasOwnDomain = isOwn,
                    Start = start,
                },
            ],
        };

    private static PetSetObservation Recorded(PetSetObservation set, string? identity) =>
        set.Workload(workload => workload with { RecordedIdentity = identity });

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
