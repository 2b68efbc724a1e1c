using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>The errors and log lines are those of Consul 1.8.7 and 2.1.0 with Vault 1.21.</summary>
public sealed class MeshCATests
{
    private const string Sealed = "error issuing cert: Error making API request. Code: 503. Errors: * Vault is sealed";
    private const string Rejected = "Error making API request. Code: 403. Errors: * permission denied";
    private const string Uninitialized = "CA is uninitialized and unable to sign certificates yet: no root certificate";
    private const string StartError = $"[ERROR] connect.ca: Failed to initialize Connect CA: error=\"{Rejected}\"";
    private const string RequestError = "[ERROR] agent.http: Request error: method=GET url=/v1/agent/connect/ca/leaf/";

    private static readonly SigningAttempt Signed = new(SigningResult.Signed);

    [Theory]
    [InlineData(Sealed, "Failed: .*Vault is sealed.* Unseal Vault")]
    [InlineData("something that nobody has seen", "Failed: .*nobody has seen.*mesh-ca.md")]
    [InlineData(Uninitialized, "Failed: .*uninitialized")]
    [InlineData("Rate limit reached, try again later", "Warning: .*30 seconds.*CSRMaxPerSecond")]
    [InlineData("rate limit exceeded, try again later", "Warning: .*'limits'")]
    [InlineData("rpc error making call: No cluster leader", "Warning: .*stable leader")]
    [InlineData("SPIFFE ID in CSR from a different trust domain: a, we are b", "Skipped: .*trust domain")]
    [InlineData("Connect must be enabled", "Skipped: .*Not checked: .*mesh is off")]
    public void Lasting_error_does_not_pass(string error, string expected)
    {
        ConsulPetSetCheck check = Check(Try(Error(error)) with { RecentCertificates = 0 });

        Assert.Matches(expected, $"{check}");
        Finding.AssertShort(check.Detail);
    }

    [Fact]
    public void Only_server_that_restarts_during_the_trial_is_no_fault()
    {
        var stopped = new SigningAttempt(SigningResult.NotAsked, "consul-0 did not respond");
        SigningAttempt[] attempts = [.. Enumerable.Repeat(stopped, 9), Error("No cluster leader")];
        Assert.Matches("Skipped: .*Not checked: .*electing", $"{Check(Try(attempts))}");
    }

    [Fact]
    public void CA_that_signs_soon_after_an_election_passes()
    {
        SigningAttempt[] attempts = [Error("No cluster leader"), .. Enumerable.Repeat(Error(Uninitialized), 3), Signed];
        Assert.Matches(@"Passed: .*has signed a new certificate\.$", $"{Check(Try(attempts))}");
    }

    [Fact]
    public void Request_that_hangs_twice_fails()
    {
        SigningTrial trial = Try(new SigningAttempt(SigningResult.TimedOut));
        Assert.Equal(2, trial.Attempts.Count);
        Assert.Matches(@"Failed: .*does not respond\. See docs", $"{Check(trial)}");
    }

    [Fact]
    public void Denied_request_is_not_repeated_and_passes()
    {
        SigningTrial trial = Try(new SigningAttempt(SigningResult.Denied, "the token lacks it"));
        Assert.Single(trial.Attempts);
        Assert.Matches("Passed: .*Not checked: whether the CA signs, because the token lacks it", $"{Check(trial)}");
    }

    [Theory]
    [InlineData("token", true)]
    [InlineData("authmethod", false)]
    public void New_token_is_suggested_only_if_Consul_uses_a_token(string setting, bool isSuggested)
    {
        SigningTrial trial = Try(Error(Uninitialized)) with { Settings = Settings($"vault {setting}=a") };

        ConsulPetSetCheck check = Check(trial, GivenLog.Of("consul-0", StartError, 5));

        Assert.Matches("Failed: .*The leader logs.*403", $"{check}");
        Assert.Equal(isSuggested, $"{check.Fix}".Contains("Read-Host", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("consul-0", 200, "INFO", "Failed: .*403")]
    [InlineData("consul-0", 5, "INFO", "Skipped: .*403")]
    [InlineData("consul-0", 200, "WARN", "Skipped: .*403")]
    [InlineData("consul-1", 200, "INFO", "Skipped: .*403")]
    public void Failed_start_counts_if_it_lasts_and_the_log_of_the_leader_would_show_its_end(
        string server,
        int secondsAgo,
        string level,
        string expected
    ) => Assert.Matches(expected, $"{Check(null, GivenLog.Of(server, StartError, secondsAgo), level)}");

    [Theory]
    [InlineData("[INFO]  connect.ca: CA provider config updated")]
    [InlineData("[INFO]  connect.ca: Successfully initialized the Connect CA")]
    [InlineData("[INFO]  agent.server.connect: initialized primary datacenter CA with provider: provider=vault")]
    [InlineData("[INFO]  connect.ca: initialized secondary datacenter CA with provider: provider=vault")]
    [InlineData("[INFO]  agent.server: New leader elected: payload=consul-0")]
    public void Errors_of_a_healed_CA_do_not_count(string recovery)
    {
        ObservedServing log = GivenLog.Of(
            "consul-0",
            [(60, StartError), (30, StartError), (3, StartError), (1, recovery)]
        );
        Assert.True(RepeatedLine.IsWorthParsing(recovery));
        Assert.Matches("Passed: [^\"]*Not checked: .*-Deep", $"{Check(null, log)}");
    }

    [Theory]
    [InlineData("web", Sealed, new[] { 60, 30, 2 }, "Warning: .*sealed")]
    [InlineData("web", Sealed, new[] { 110, 100, 90 }, "Passed: .*has failed in the last minutes.*sealed")]
    [InlineData("web", Sealed, new[] { 2 }, "Passed: .*has failed in the last minutes.*sealed")]
    [InlineData("web", "Permission denied", new[] { 60, 30, 2 }, "Passed: [^\"]*$")]
    [InlineData($"{SigningAttempt.ServicePrefix}1", Sealed, new[] { 60, 30, 2 }, "Passed: [^\"]*$")]
    public void Failed_requests_of_services_warn_only_while_they_repeat(
        string service,
        string error,
        int[] secondsAgo,
        string expected
    )
    {
        ObservedServing log = GivenLog.Of("consul-1", $"{RequestError}{service} error=\"{error}\"", secondsAgo);
        Assert.Matches(expected, $"{Check(null, log)}");
    }

    [Fact]
    public void Certificate_outweighs_the_log() =>
        Assert.Equal(CheckResult.Passed, Check(Try(Signed), GivenLog.Of("consul-0", StartError, 200)).Result);

    [Theory]
    [InlineData("vault token=a", "vault token=a leafcertttl=b", "^$")]
    [InlineData("consul", "consul privatekey=a", "^$")]
    [InlineData("vault token=a", "vault token=b", "changes the credentials with")]
    [InlineData("vault authmethod=a", "vault token=a", "changes the credentials with")]
    [InlineData("vault token=a address=a", "vault token=a address=b", "changes the settings with")]
    [InlineData("vault token=a address=a", "vault token=b address=b", "credentials and other settings")]
    [InlineData("consul", "vault token=a", "from 'consul' to 'vault'. If the restored")]
    [InlineData("vault token=a", "consul", @"from 'vault' to 'consul'\.$")]
    public void Plan_of_a_restore_names_a_change_of_the_provider_or_its_access(
        string current,
        string saved,
        string expected
    )
    {
        var snapshot = new SnapshotContent { Checksum = "1", CASettings = Settings(saved) };
        Assert.Matches(expected, $"{RestoredCARules.DescribePlan(new(Settings(current)), snapshot)}");
    }

    [Theory]
    [InlineData("vault", true)]
    [InlineData("consul", false)]
    public void Plan_that_cannot_compare_mentions_only_an_external_CA(string provider, bool hasNote)
    {
        var snapshot = new SnapshotContent { Checksum = "1", CASettings = Settings(provider) };
        Assert.Equal(hasNote, RestoredCARules.DescribePlan(new(CheckInput.Forbidden), snapshot) is not null);
        Assert.Null(RestoredCARules.DescribePlan(new(ObservedFailure.NotApplicable), snapshot));
    }

    [Theory]
    [InlineData("vault", "provider and credentials of the mesh CA. If the restored")]
    [InlineData("consul", "If the backup is from a time with another provider")]
    public void Plan_for_a_backup_says_that_the_provider_can_change(string provider, string expected) =>
        Assert.Matches(expected, $"{RestoredCARules.DescribePlan(new(Settings(provider)), new())}");

    [Theory]
    [InlineData("token", true, "Read-Host 'Vault token'")]
    [InlineData("authmethod", false, "-InFile ca.json")]
    [InlineData("authmethod", true, @"module folder\.$")]
    public void Warning_after_a_restore_has_the_command_that_applies(
        string setting,
        bool keepsSettings,
        string expected
    )
    {
        SigningTrial trial = Try(Error(Rejected)) with { Settings = Settings($"vault {setting}=a") };
        CheckInput input = CheckInput.Healthy();
        CheckVerdict finding = MeshCACheck.Run(new(input.Observation, input.Evidence.With(SetEvidence.Signing, trial)));

        Assert.Matches(expected, RestoredCARules.DescribeFault(finding, input.Observation.Workload, keepsSettings));
    }

    private static SigningAttempt Error(string message) => new(SigningResult.Failed, message);

    // The last response repeats.
    private static SigningTrial Try(params SigningAttempt[] responses)
    {
        var trial = new SigningTrial([]);
        while (!trial.IsComplete)
        {
            trial = new([.. trial.Attempts, responses[Math.Min(trial.Attempts.Count, responses.Length - 1)]])
            {
                IsOverdue = SigningTrial.Pause * trial.Attempts.Count >= SigningTrial.MaxExcuseTime,
            };
        }

        return trial;
    }

    private static MeshCASettings Settings(string text)
    {
        string[] words = text.Split(' ');
        return new(words[0], words[1..].ToDictionary(static word => word.Split('=')[0]));
    }

    private static ConsulPetSetCheck Check(SigningTrial? trial, ObservedServing? log = null, string level = "INFO")
    {
        var root = new MeshCertificate("root", Given.Now.AddDays(-1), Given.Now.AddYears(10));
        return CheckInput
            .Healthy()
            .WithObservation(set => set.Reporting(_ => new() { ["LogLevel"] = level }))
            .WithEvidence(read =>
                read.WithResult(SetEvidence.MeshCA, new(new ObservedMeshCA(root, [])))
                    .With(SetEvidence.Signing, trial)
                    .With(SetEvidence.Serving, log ?? new())
            )["MeshCA"];
    }
}
