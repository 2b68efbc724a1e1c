using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

public sealed class AutomaticRollbackTests
{
    private const string Server = "consul-2";
    private static readonly PetSetObservation Reloaded = FirstUpdated.Reloaded(Server);

    [Fact]
    public void Reload_is_rolled_back_in_place_to_the_previous_revision()
    {
        AutomaticRollback? rollback = FindRollback(Reloaded.View());

        Assert.Equal("old", rollback?.Revision);
        Assert.True(rollback!.CreateRequest() is { InPlace: true, UnhealthyFirst: true, FailedServer: Server });
    }

    [Fact]
    public void Nothing_is_rolled_back_after_a_server_has_restarted()
    {
        PetSetObservation set = Reloaded.Restarted(Server);

        Assert.Null(FindRollback(set.View()));
    }

    [Fact]
    public void Nothing_is_rolled_back_without_another_revision()
    {
        Assert.Null(
            FindRollback(
                Given.Healthy(1).Reloaded("consul-0", static change => change with { PreviousRevision = "new" }).View()
            )
        );
        Assert.Null(
            FindRollback(
                Given.Healthy(1).Reloaded("consul-0", static change => change with { PreviousRevision = null }).View()
            )
        );
        Assert.Null(FindRollback(Given.Healthy(0).View()));
    }

    [Fact]
    public void Servers_with_different_revisions_are_rolled_back_only_if_none_has_to_stop()
    {
        OperationView view = Reloaded.Pod("consul-0", static pod => pod with { Revision = "older" }).View();

        Assert.Null(FindRollback(view));
        Assert.Equal("old", FindRollback(view.Stored(static state => state with { StopsNoServer = true }))?.Revision);
    }

    [Fact]
    public void Rollback_stops_only_the_failed_server_and_never_a_running_only_server()
    {
        Assert.Equal(["consul-0"], GetStoppable(Given.Healthy()));
        Assert.Empty(GetStoppable(Given.Healthy(1)));
        Assert.Equal(["consul-0"], GetStoppable(Given.Healthy(1).Stopped("consul-0")));

        static IEnumerable<string> GetStoppable(PetSetObservation set) =>
            HarmfulChange
                .GetStoppablePods(set.View(Update with { FailedServer = "consul-0" }), [.. set.Pods])
                .Select(static pod => pod.Name);
    }

    [Fact]
    public void Server_counts_as_harmed_until_it_is_healthy_with_its_reload()
    {
        Assert.True(IsHarmed(Reloaded.View(), UpdateMethod.Reload, ServerRolloutPhase.Verifying));
        Assert.True(IsHarmed(Reloaded.Unhealthy(Server).View(), UpdateMethod.Reload, ServerRolloutPhase.Done));
        Assert.True(
            IsHarmed(Reloaded.View(Update with { FailedServer = Server }), UpdateMethod.Reload, ServerRolloutPhase.Done)
        );
        Assert.False(IsHarmed(Reloaded.View(), UpdateMethod.Reload, ServerRolloutPhase.Done));
        Assert.False(
            IsHarmed(FirstUpdated.Restarted(Server).View(), UpdateMethod.Restart, ServerRolloutPhase.Verifying)
        );

        static bool IsHarmed(OperationView view, UpdateMethod method, ServerRolloutPhase phase)
        {
            var progress = new ServerProgress(Server, view.Pod(Server).Uid, method, phase) { WasHealthy = true };
            OperationView recordedView = view.Stored(state => state with { ServerRollouts = [progress] });
            return HarmfulChange.GetHarmedServers(recordedView).Count > 0;
        }
    }

    [Fact]
    public void Change_from_Git_is_reverted_in_Git()
    {
        ObservedWorkload workload = Given.StatefulSet() with
        {
            GitOpsController = new(GitOpsController.Application, "argocd", "consul"),
            Release = "consul",
        };

        Assert.Matches("revert the commit.*-UnhealthyFirst", $"{HarmfulChange.GetRollbackAdvice(workload, Update)}");
    }

    [Theory]
    [InlineData("consul-helm", "template-2", "Undo-ConsulRelease consul$")]
    [InlineData("other", "template-2", "Undo-ConsulRelease consul$")]
    [InlineData("consul-helm", "template-1", "Undo-ConsulPetSet")]
    public void Only_a_change_from_Helm_is_reverted_with_Helm(string chart, string replacedTemplate, string expected)
    {
        ObservedWorkload workload = Given.StatefulSet() with
        {
            Release = "consul",
            DeploymentTool = "Helm",
            TemplateLabels = new Dictionary<string, string> { ["chart"] = chart },
        };

        Advice advice = HarmfulChange.GetRollbackAdvice(workload, Update with { ReplacedTemplate = replacedTemplate });

        Assert.Matches(expected, $"{advice}");
    }

    private static AutomaticRollback? FindRollback(OperationView view) =>
        HarmfulChange.StopRollout(view, Server, ErrorId.ChangeRejected, "It is rejected.").Rollback;
}
