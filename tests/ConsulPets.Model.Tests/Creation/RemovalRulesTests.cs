using ConsulPets.Creation;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Creation;

public class RemovalRulesTests
{
    [Theory]
    [InlineData(false, false, "alone", "Objects, Services")]
    [InlineData(false, true, "alone", "Objects, Services, Volumes, Secrets")]
    [InlineData(false, true, "shares a Secret", "Objects, Services, Volumes")]
    [InlineData(false, true, "has neighbors", "Objects, Volumes")]
    [InlineData(false, false, "deleted", "Objects, Services, OrphanedPods")]
    [InlineData(true, false, "deleted", "")]
    [InlineData(true, true, "alone", "")]
    public void Only_what_no_server_needs_is_deleted(bool keepPets, bool purge, string state, string deleted)
    {
        PetSetObservation? set = state switch
        {
            "deleted" => null,
            "has neighbors" => Given.Healthy() with
            {
                Neighbors = [new(Given.StatefulSet() with { Name = "other" }, [])],
            },
            _ => Given.Healthy(),
        };
        RemovalScope scope = RemovalRules.GetScope(keepPets, purge, set, sharesSecrets: state == "shares a Secret");
        bool Has(string part) => deleted.Contains(part, StringComparison.Ordinal);
        Assert.Equal(
            new RemovalScope(Has("Objects"), Has("Services"), Has("OrphanedPods"), Has("Volumes"), Has("Secrets")),
            scope
        );
    }

    [Theory]
    [InlineData(false, 0, ErrorId.PetSetNotFound)]
    [InlineData(true, 0, null)]
    [InlineData(false, 1, null)]
    public void Volumes_that_are_left_are_deleted_only_on_request(bool purge, int objects, ErrorId? refusal) =>
        Assert.Equal(
            refusal,
            RemovalRules
                .CheckOnlyVolumesLeft(
                    "default/consul",
                    RemovalRules.GetScope(false, purge, null, false),
                    objects,
                    ["data-consul-0"]
                )
                ?.ErrorId
        );
}
