using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenTrouble;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class BlockedPodTests
{
    private static readonly Evidence Template = new()
    {
        Start = new() { RequiredFiles = [new("Secret", "acl", ["token"]), new("ConfigMap", "settings", [])] },
    };

    [Fact]
    public void Finalizer_that_holds_a_Pod_is_named_and_released()
    {
        ConsulPetSetCheck first = CheckInput.Of(Overdue(runs: false).Unhealthy("consul-2")).Diagnosed().Run()[0];

        Assert.Equal(("PodCannotEnd", CheckResult.Failed), (first.Cause, first.Result));
        Assert.Contains(
            "due 5 minutes ago. The finalizer 'example.com/hold' holds it",
            first.Detail,
            StringComparison.Ordinal
        );
        Assert.Equal(
            """kubectl patch pod consul-2 --type=merge --patch '{"metadata":{"uid":"pod-consul-2","finalizers":null}}'""",
            first.Fix
        );
    }

    [Fact]
    public void Pod_whose_server_still_votes_is_only_a_warning_and_keeps_its_finalizer()
    {
        var evidence = new Evidence
        {
            Warnings = [new("consul-2", "Unhealthy", "probe"), new("consul-2", "FailedKillPod", "deadline exceeded")],
        };

        ConsulPetSetCheck first = CheckInput.Of(Overdue(runs: true)).Diagnosed(evidence).Run()[0];

        Assert.Equal(
            ("PodCannotEnd", CheckResult.Warning, "kubectl describe node worker-1"),
            (first.Cause, first.Result, first.Fix)
        );
        Assert.Contains(
            "The kubelet reports: \"deadline exceeded\". Check the node worker-1",
            first.Detail,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("secret \"acl\" not found", "the Secret 'acl' does not exist. Create the Secret with the key 'token'.")]
    [InlineData("configmap \"settings\" not found", "the ConfigMap 'settings' does not exist. Create the ConfigMap.")]
    [InlineData(
        "couldn't find key token in Secret demo/acl",
        "the Secret 'acl' has no key 'token'. Add the key to the Secret."
    )]
    [InlineData(
        "references non-existent secret key: token",
        "the Secret 'acl' has no key 'token'. Add the key to the Secret."
    )]
    public void Missing_object_is_named_for_a_variable_and_for_a_volume(string message, string text)
    {
        Evidence mount = Template with
        {
            Warnings = [new("consul-2", "FailedMount", $"MountVolume.SetUp failed for volume \"a\" : {message}")],
        };

        Assert.Equal(
            $"consul-2 cannot start, because {text}",
            Waiting("CreateContainerConfigError", message).CauseOf(Template)!.Text
        );
        Assert.Equal(
            $"consul-2 cannot start, because {text}",
            Waiting("ContainerCreating", string.Empty).CauseOf(mount)!.Text
        );
    }

    [Fact]
    public void Old_Event_about_a_mount_does_not_explain_a_crash()
    {
        Evidence evidence = Template with { Warnings = [new("consul-2", "FailedMount", "secret \"acl\" not found")] };

        Assert.Equal(CauseKind.Crash, Given.Healthy().Crashing("consul-2").CauseOf(evidence)!.Kind);
    }

    [Fact]
    public void Deleted_Secret_explains_a_server_that_does_not_start_again()
    {
        PetSetObservation set = Given
            .Healthy()
            .Crashing("consul-2")
            .Pod("consul-2", static pod =>
                pod with
                {
                    Waiting = [new("consul", pod.Image, "CreateContainerConfigError", "secret \"acl\" not found")],
                }
            );

        Assert.Matches("does not exist. Create .* do not restart those servers.$", set.CauseOf(Template)!.Text);
    }

    [Theory]
    [InlineData("helm", "see docs/runbooks/helm.md")]
    [InlineData("kubectl", "run Undo-ConsulPetSet consul")]
    [InlineData("argocd-controller", "revert the commit")]
    public void Creating_the_Secret_comes_before_the_rollback(string manager, string way)
    {
        DateTimeOffset time = Given.Now.AddSeconds(-301);
        Evidence evidence = Template with
        {
            Changes = [new(null, "consul", time, manager), new("ConfigMap", "settings", Given.Now, manager)],
        };

        Cause cause = Waiting("CreateContainerConfigError", "secret \"acl\" not found").CauseOf(evidence)!;

        Assert.Equal(
            ($"Create the Secret with the key 'token'. If the change was a mistake, {way}.", null),
            (cause.Remedy, cause.Fix)
        );
        Assert.DoesNotContain("ConfigMap", cause.Text, StringComparison.Ordinal);
    }

    private static PetSetObservation Overdue(bool runs) =>
        Given
            .Healthy()
            .Pod("consul-2", pod =>
                pod with
                {
                    Ready = false,
                    Running = runs,
                    Deleting = true,
                    DeletionDue = Given.Now.AddMinutes(-5),
                    Finalizers = ["example.com/hold"],
                }
            );

    private static PetSetObservation Waiting(string reason, string message) =>
        Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Pod("consul-2", pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Created = Given.Now.AddSeconds(-300),
                    Waiting = [new("consul", pod.Image, reason, message)],
                }
            );
}
