using ConsulPets.Backups;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

public sealed class ExposureRulesTests
{
    private static readonly PetSetObservation Set = Given.Healthy();
    private static readonly MeshCASettings Vault = new("vault", new Dictionary<string, string> { ["address"] = "a" });
    private static readonly MeshCASettings BuiltIn = new(SnapshotContent.BuiltInCA, new Dictionary<string, string>());
    private static readonly RestoreDestination WithMesh = new(new(BuiltIn), HasPeering: true, "copy.consul");
    private static readonly SnapshotContent Foreign = new()
    {
        Time = Given.Now,
        TrustDomain = "original.consul",
        Servers = ["consul-0"],
        ServerIds = ["other"],
    };

    public static TheoryData<bool> Partners => [true, false];

    [Theory]
    [MemberData(nameof(Partners))]
    public void Copy_that_would_contact_the_partners_of_the_original_is_refused(bool usesVault)
    {
        RestoreRequest request = WithPartner(usesVault);

        Assert.True(IsRefused(request, WithMesh));
        Assert.False(IsRefused(request with { TakesOver = true }, WithMesh));
        Assert.False(IsRefused(request, new(new(ObservedFailure.NotApplicable), HasPeering: false, null)));
    }

    [Theory]
    [MemberData(nameof(Partners))]
    public void Own_data_returns_without_a_switch(bool usesVault)
    {
        RestoreRequest request = WithPartner(usesVault);
        var backup = new ConsulBackup
        {
            Name = "consul-1.snap",
            PetSet = Set.Workload.Name,
            Namespace = Set.Workload.Namespace,
            Context = Set.Context,
            Time = Given.Now.UtcDateTime,
            Size = 1,
            IsTested = true,
        };

        Assert.False(IsRefused(request with { Backup = backup }, WithMesh));
        Assert.False(IsRefused(request, WithMesh with { TrustDomain = Foreign.TrustDomain }));
        Assert.False(IsRefused(request, WithMesh, new DataLoss(Given.Now.AddHours(1))));
    }

    [Fact]
    public void Copy_with_the_Vault_paths_of_the_original_is_refused() =>
        Assert.True(IsRefused(WithPartner(usesVault: true), WithMesh with { CA = new(Vault) }));

    [Fact]
    public void Servers_without_ACLs_get_only_their_own_tokens()
    {
        SnapshotContent tokens = Foreign with
        {
            Records = new Dictionary<byte, int> { [SnapshotRecordType.Token] = 2 },
        };
        string ownId = Set.Consul!.Members[0].NodeId!;

        Assert.Equal(ErrorId.SnapshotNeedsAcls, ExposureRules.CheckAcls(CreateRequest(tokens), Set)?.ErrorId);
        Assert.Null(ExposureRules.CheckAcls(CreateRequest(tokens with { ServerIds = [ownId] }), Set));
        Assert.Null(ExposureRules.CheckAcls(CreateRequest(Foreign), Set));
    }

    private static RestoreRequest WithPartner(bool usesVault) =>
        CreateRequest(
            usesVault
                ? Foreign with
                {
                    CASettings = Vault,
                }
                : Foreign with
                {
                    Records = new Dictionary<byte, int> { [SnapshotRecordType.Peering] = 1 },
                }
        );

    private static RestoreRequest CreateRequest(SnapshotContent snapshot) =>
        new("a.snap", snapshot, "previous.snap", Force: false, SkipTest: false);

    private static bool IsRefused(RestoreRequest request, RestoreDestination destination, DataLoss? loss = null) =>
        ExposureRules.CanTakeOver(request, Set)
        && ExposureRules.CheckTakeOver(request, Set, destination, loss) is not null;
}
