using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public class CAPlannerTests
{
    private static readonly CARotation Trusting = new(
        "old",
        "new",
        NewCAIsIssuer: false,
        IsReissued: false,
        IsNextTrusted: true,
        IsPreviousTrusted: true
    );

    private static CAObservation Observe(CARotation? rotation, params string[][] trusted) =>
        new(
            Given.Healthy(),
            rotation,
            [
                .. trusted.Select(
                    static (found, ordinal) =>
                        new ServerTrust($"consul-{ordinal}", found, IsLoaded: true, HasNextCertificate: false)
                ),
            ],
            ["consul-0", "consul-1", "consul-2"]
        );

    // A server can load its files at any moment, because it can restart. The kubelet updates the files of each server
    // later.
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Servers_can_always_connect_to_each_other(int seed)
    {
        var random = new Random(seed);
        (string[] CAs, string Issuer) files = (["old"], "old");
        (string[] CAs, string Issuer)[] mounted = [files, files, files];
        (string[] CAs, string Issuer)[] servers = [files, files, files];
        CARotation? rotation = null;
        bool isStarted = false;
        for (int step = 0; ; step++)
        {
            Assert.True(step < 500, "the rotation does not end");
            CAObservation observation = new(
                Given.Healthy(),
                rotation,
                [
                    .. servers.Select(
                        (server, n) =>
                            new ServerTrust(
                                $"consul-{n}",
                                mounted[n].CAs,
                                IsLoaded: server == mounted[n],
                                HasNextCertificate: server.Issuer == "new"
                            )
                    ),
                ],
                []
            );
            Decision<CARotationStep> decision = CAPlanner.Decide(observation, isStarted, trustOnly: false);
            if (decision.IsDone)
            {
                break;
            }

            isStarted = true;
            switch (decision.Step)
            {
                case CARotationStep.Save:
                    rotation = Trusting with { IsNextTrusted = false };
                    break;
                case CARotationStep.Trust:
                    rotation = Trusting;
                    files.CAs = ["old", "new"];
                    break;
                case CARotationStep.Promote:
                    rotation = Trusting with { NewCAIsIssuer = true };
                    break;
                case CARotationStep.Reissue:
                    rotation = rotation! with { IsReissued = true };
                    files.Issuer = "new";
                    Mount(random.Next(3));
                    Load(random.Next(3));
                    break;
                case CARotationStep.Drop:
                    rotation = rotation! with { IsPreviousTrusted = false };
                    files.CAs = ["new"];
                    break;
                case CARotationStep.Complete:
                    rotation = null;
                    break;
                case CARotationStep.Reload:
                    Load(int.Parse(decision.Target![^1..], null));
                    break;
                default:
                    Assert.NotNull(decision.WaitReason);
                    break;
            }

            Mount(random.Next(3));
            Load(random.Next(4) == 0 ? random.Next(3) : null);
        }

        Assert.All(servers, static server => Assert.Equal(["new", "new"], [.. server.CAs, server.Issuer]));

        void Mount(int server) => mounted[server] = files;

        void Load(int? server)
        {
            if (server is { } loading)
            {
                servers[loading] = mounted[loading];
            }

            Assert.All(servers, verifier => Assert.All(servers, other => Assert.Contains(other.Issuer, verifier.CAs)));
        }
    }

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(0, 50)];

    [Fact]
    public void A_rotation_stops_before_the_new_CA_issues_certificates_if_only_trust_is_requested()
    {
        CAObservation observation = Observe(Trusting, ["old", "new"], ["new", "other", "old"], ["old", "new"]);
        Assert.True(CAPlanner.Decide(observation, isStarted: true, trustOnly: true).IsDone);
        Assert.Equal(CARotationStep.Promote, CAPlanner.Decide(observation, isStarted: true, trustOnly: false).Step);
        Assert.Contains(
            "2 of 3",
            CAPlanner.Decide(Observe(Trusting, ["old", "new"], ["old", "new"]), true, false).WaitReason,
            StringComparison.Ordinal
        );
    }

    // A company that renews its CA often keeps the subject.
    [Fact]
    public void CAs_with_the_same_subject_are_counted()
    {
        CARotation same = Trusting with { Next = "old" };
        Assert.NotNull(
            CAPlanner
                .Decide(Observe(same, ["old"], ["old", "old"], ["old", "old"]), isStarted: true, trustOnly: false)
                .WaitReason
        );
        Assert.Equal(
            CARotationStep.Promote,
            CAPlanner.Decide(Observe(same, ["old", "old"], ["old", "old"], ["old", "old"]), true, false).Step
        );
    }

    [Fact]
    public void A_rotation_that_would_disconnect_clients_is_refused_until_they_can_trust_the_new_CA()
    {
        CAObservation observation = Observe(null, ["old"], ["old"], ["old"]);
        observation = observation with
        {
            CatalogNodes = [.. observation.CatalogNodes!, "CONSUL-0", "worker-1-virtual"],
        };
        PlanRefusal refusal = CAPlanner.Decide(observation, isStarted: false, trustOnly: false).Refusal!;
        Assert.Equal(ErrorId.CAHasClients, refusal.ErrorId);
        Assert.EndsWith("clients of 'consul': worker-1-virtual.", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(CARotationStep.Save, CAPlanner.Decide(observation, isStarted: false, trustOnly: true).Step);
        Assert.Null(
            CAPlanner.Decide(observation with { Rotation = Trusting }, isStarted: false, trustOnly: false).Refusal
        );
    }

    [Fact]
    public void A_CA_that_another_datacenter_shares_is_rotated_only_if_nothing_is_left_to_lose()
    {
        CAObservation shared = Observe(Trusting, ["old", "new"], ["old", "new"], ["old", "new"]);
        shared = shared with { Set = shared.Set.PlusWan(Given.Member("consul-0.dc2").Tagged("dc", "dc2")) };

        Assert.Equal(ErrorId.CAIsShared, RefusalOf(shared));
        Assert.Null(RefusalOf(shared with { IsExpired = true }));
        Assert.Null(RefusalOf(shared with { Rotation = Trusting with { NewCAIsIssuer = true } }));

        static ErrorId? RefusalOf(CAObservation observation) =>
            CAPlanner.Decide(observation, isStarted: true, trustOnly: false).Refusal?.ErrorId;
    }

    // The chart's Deployments are not in the catalog.
    [Fact]
    public void Helm_release_must_trust_the_new_CA_first()
    {
        CAObservation observation = Observe(null, ["old"], ["old"], ["old"]);
        var credentials = new CredentialReferences
        {
            CACertificate = new CredentialReference("Secret", "consul-ca-cert", "tls.crt"),
            CAKey = new CredentialReference("Secret", "consul-ca-key", "tls.key"),
        };
        observation = observation with
        {
            Set = observation.Set with { Workload = observation.Set.Workload with { Credentials = credentials } },
        };
        Assert.Equal(
            ErrorId.CAHasClients,
            CAPlanner.Decide(observation, isStarted: false, trustOnly: false).Refusal?.ErrorId
        );
        Assert.Equal(CARotationStep.Save, CAPlanner.Decide(observation, isStarted: false, trustOnly: true).Step);
    }

    [Fact]
    public void Rotation_does_not_start_while_clients_are_unknown()
    {
        CAObservation observation = Observe(null, ["old"], ["old"], ["old"]);
        CAObservation filtered = observation with
        {
            Set = observation.Set.Consul(static consul => consul with { FilteredByAcls = true, Members = [] }),
        };
        Assert.Equal(
            ErrorId.ConsulResultsFiltered,
            CAPlanner.Decide(filtered, isStarted: false, trustOnly: false).Refusal?.ErrorId
        );

        observation = observation with { CatalogNodes = null };
        Assert.Contains(
            "no leader",
            CAPlanner.Decide(observation, isStarted: false, trustOnly: false).WaitReason,
            StringComparison.Ordinal
        );
        Assert.Equal(
            CARotationStep.Save,
            CAPlanner.Decide(observation with { IsExpired = true }, isStarted: false, trustOnly: false).Step
        );
    }

    [Fact]
    public void Promotion_waits_while_the_applications_cannot_be_read()
    {
        CAObservation observation = ObserveApplications(ApplicationCA.Unknown with { ReadProblem = "no leader" });
        observation = observation with { Set = observation.Set.NoLeader() };

        Assert.Contains("no leader", Continue(observation).WaitReason, StringComparison.Ordinal);
        Assert.Equal(CARotationStep.Promote, Continue(observation with { IsExpired = true }).Step);
        Assert.Equal(CARotationStep.Promote, Continue(observation with { ApplicationsReread = true }).Step);
    }

    [Fact]
    public void Promotion_is_refused_if_the_applications_are_unknown()
    {
        CAObservation observation = ObserveApplications(ApplicationCA.Unknown);

        Assert.Equal(ErrorId.AgentsNotPrepared, Continue(observation).Refusal?.ErrorId);
        Assert.Equal(CARotationStep.Promote, Continue(observation with { IsExpired = true }).Step);
        Assert.Equal(CARotationStep.Promote, Continue(observation with { ApplicationsReread = true }).Step);
    }

    [Fact]
    public void Promotion_is_refused_for_an_outdated_Secret_without_Pods()
    {
        CAObservation observation = ObserveApplications(new ApplicationCA(new("jobs", "a"), CanWrite: false, []));

        Assert.Equal(ErrorId.AgentsNotPrepared, Continue(observation).Refusal?.ErrorId);
    }

    [Fact]
    public void One_refusal_names_all_applications_that_block_the_promotion()
    {
        ApplicationPod pod = new("web-1", Given.Now, new("shop", "Deployment", "web"));
        CAObservation observation = ObserveApplications(
            new ApplicationCA(new("jobs", "a"), CanWrite: false, []),
            new ApplicationCA(new("shop", "b"), CanWrite: true, [pod]) { IsCurrent = true },
            new ApplicationCA(new("hidden", "c"), CanWrite: true, Pods: null) { IsCurrent = true }
        );

        PlanRefusal refusal = Continue(observation).Refusal!;

        Assert.Matches("(?s)jobs/consul-a.*shop/web-1.*hidden/consul-c", refusal.Message);
        Assert.Matches("(?s)rollout restart deployment web.*rollout status deployment web", $"{refusal.Advice}");
        Assert.Matches("(?s)(With -Force.*){3}", $"{refusal.Advice}");
    }

    private static CAObservation ObserveApplications(params ApplicationCA[] copies) =>
        Observe(Trusting, ["old", "new"], ["old", "new"], ["old", "new"]) with
        {
            Applications = copies,
        };

    private static Decision<CARotationStep> Continue(CAObservation observation) =>
        CAPlanner.Decide(observation, isStarted: true, trustOnly: false);

    // Until then, 'helm upgrade' fails.
    [Fact]
    public void Interrupted_promotion_is_completed_first()
    {
        CAObservation observation = Observe(Trusting with { IsPromoting = true }, ["old"], ["old"], ["old"]);
        Assert.Equal(CARotationStep.Promote, CAPlanner.Decide(observation, isStarted: false, trustOnly: false).Step);
    }

    [Fact]
    public void New_CA_is_added_again_before_the_previous_one_is_removed()
    {
        CARotation restored = Trusting with { NewCAIsIssuer = true, IsReissued = true, IsNextTrusted = false };
        Assert.Equal(
            CARotationStep.Trust,
            CAPlanner.Decide(Observe(restored, ["new"], ["new"], ["new"]), isStarted: true, trustOnly: false).Step
        );
    }

    [Fact]
    public void Suspended_set_gets_a_certificate_from_the_new_CA()
    {
        var observation = new CAObservation(Given.Healthy(0), Trusting with { NewCAIsIssuer = true }, [], []);
        Assert.Equal(CARotationStep.Reissue, CAPlanner.Decide(observation, isStarted: true, trustOnly: false).Step);
    }

    [Fact]
    public void Server_reloads_when_the_kubelet_has_updated_its_files()
    {
        CAObservation observation = Observe(Trusting, ["old", "new"], ["old"], ["old", "new"]);
        Assert.Contains(
            "consul-1",
            CAPlanner.Decide(observation, isStarted: false, trustOnly: false).WaitReason,
            StringComparison.Ordinal
        );
        ServerTrust updated = observation.Servers[0] with { Server = "consul-1", IsLoaded = false };
        observation = observation with { Servers = [observation.Servers[0], updated, observation.Servers[2]] };
        Decision<CARotationStep> decision = CAPlanner.Decide(observation, isStarted: false, trustOnly: false);
        Assert.Equal((CARotationStep.Reload, "consul-1"), (decision.Step, decision.Target));
    }
}
