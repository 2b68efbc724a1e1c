using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class PodRejectionTests
{
    /// <summary>
    /// A dry run asks for a Pod more than the set has. The real Pod takes the place of the stopped one.
    /// </summary>
    [Theory]
    [InlineData("the servers use all of it", 1, 3, 3, 3, 3, true)]
    [InlineData("it was lowered", 1, 3, 2, 3, 3, false)]
    [InlineData("one more server", 1, 3, 3, 3, 4, false)]
    [InlineData("another application uses the rest", 1, 5, 5, 3, 3, true)]
    [InlineData("another application took the place of a lost server", 1, 5, 5, 2, 3, false)]
    [InlineData("the update needs more memory than the last server can get", 2, 3, 5, 3, 3, false)]
    [InlineData("the update needs more memory, and there is enough", 2, 3, 6, 3, 3, true)]
    public void A_quota_refuses_a_restart_only_if_it_leaves_no_place(
        string state,
        int requested,
        int used,
        int limit,
        int own,
        int servers,
        bool isAccepted
    )
    {
        QuotaUse[] quota = [new(1, 0, 100, 0), new(requested, used, limit, own)];
        PlanRefusal? refusal = PodRejection.Check(Given.Healthy().Workload, "exceeded quota: q", quota, servers);
        Assert.True(isAccepted == refusal is null, state);
    }

    [Theory]
    [InlineData("failed quota: q: must specify limits.cpu for: consul", "describe resourcequota")]
    [InlineData(
        "error looking up service account default/consul: serviceaccount \"consul\" not found",
        "Create the service account"
    )]
    [InlineData("violates PodSecurity \"restricted:latest\"", "Change the policy")]
    public void The_reason_decides_what_to_do(string reason, string action)
    {
        PlanRefusal refusal = PodRejection.Check(Given.Healthy().Workload, reason, [], 3)!;
        Assert.Equal(ErrorId.PodRejected, refusal.ErrorId);
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(action, refusal.RecommendedAction, StringComparison.Ordinal);
    }
}
