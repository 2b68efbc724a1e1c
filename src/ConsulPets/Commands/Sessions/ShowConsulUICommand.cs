using System.Management.Automation;
using ConsulPets.Engine.Security;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;
using ConsulPets.Security;
using ConsulPets.Sessions;

namespace ConsulPets.Commands;

/// <summary>Opens Consul's web UI through the local port of a session.</summary>
[Cmdlet(VerbsCommon.Show, "ConsulUI")]
[OutputType(typeof(ConsulSession))]
public sealed class ShowConsulUICommand : OnePetSetCmdlet
{
    [Parameter]
    [ValidateRange(0, ushort.MaxValue)]
    public int LocalPort { get; set; }

    [Parameter]
    public SwitchParameter AllowOtherUsers { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
        if (!await cluster.Agent(set).ServesUIAsync(StopToken))
        {
            throw UIRules.CreateDisabledError(set);
        }

        await OnPipelineThreadAsync(RunspacePorts.CloseWithRunspace);
        PetSetSession session = await GetSessionAsync(cluster, workload);
        PetSetSessions.MarkAsShown(session, RunspaceId);
        string address = $"{session.Port!.Address}/";
        bool hasBrowser = Browser.TryOpen(address);
        string lead = hasBrowser ? "Opened" : "In a browser on this computer, open";
        await NotifyAsync($"{lead} {address} for {workload.FullName}.");
        Advice closing =
            new Advice(DescribeDefault(session))
            + Advice.Run("To close this session and its port", $"Get-ConsulSession {session.Id}")
            + new Advice(" | Disconnect-ConsulPetSet");
        await NotifyAsync(closing.Format(Location));
        if (set.Consul is { HasAcls: true })
        {
            Advice login =
                hasBrowser && !IsWhatIf()
                    ? await CopyLoginTokenAsync(cluster, set)
                    : UIRules.SuggestLoginToken(workload);
            await NotifyAsync(login.Format(Location));
        }

        await WriteAsync(session.ToSession());
    }

    // The UI also works without this token, for example for a user who cannot create tokens.
    private async Task<Advice> CopyLoginTokenAsync(ClusterConnection cluster, PetSetObservation set)
    {
        var request = new TokenRequest(UIRules.LoginToken)
        {
            Purpose = ConsulTokenPurpose.Reader,
            Lifetime = UIRules.LoginLifetime,
        };
        try
        {
            var creator = new TokenCreator(cluster, set, request);
            TokenPlan plan = await creator.PlanAsync(StopToken);
            ConsulToken token = null!;
            string secret = string.Empty;
            await creator.LockAsync(
                plan,
                async currentPlan => (token, secret) = await creator.RunAsync(currentPlan, StopToken),
                StopToken
            );
            string expiry = FormattableString.Invariant($"{token.Expires:HH:mm}");
            string limit = plan.HasOtherPermissions ? "It expires" : "It only reads, and expires";
            return Clipboard.TryCopy(secret)
                ? $"To log in, paste the token from the clipboard. {limit} at {expiry}."
                : UIRules.SuggestLoginToken(set.Workload);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return $"To log in, paste your own ACL token. The command cannot create one. {exception.Message}";
        }
    }

    private string DescribeDefault(PetSetSession session)
    {
        if (PetSetSessions.FindDefault(RunspaceId) != session)
        {
            return "Later commands do not use this session by default. ";
        }

        string limit = session.Request.ContextWatch is null ? string.Empty : ", until you switch the context";
        return $"Later commands use the cluster and the namespace of this session by default{limit}. ";
    }

    private bool IsRequestedPort(Engine.Sessions.LocalPort port) =>
        (LocalPort == 0 || LocalPort == port.Number) && (port.AllowsOtherUsers || !AllowOtherUsers);

    // An open session has the user's route and certificates.
    private async Task<PetSetSession> GetSessionAsync(ClusterConnection cluster, ObservedWorkload workload)
    {
        PetSetSession? session = Session is null
            ? PetSetSessions.FindForSet(RunspaceId, cluster.Api.Connection, workload.Namespace, workload.Name)
            : PetSetSessions.Get(Session);
        if (session is { Port: null })
        {
            await OpenPortAsync(session);
        }

        if (session is not null && IsRequestedPort(session.Port!))
        {
            return session;
        }

        SessionRequest request = session?.Request ?? Resolver.CreateSessionRequest(cluster, workload);
        return await PetSetSessions.OpenAsync(
            cluster,
            request with
            {
                ContextWatch = new ContextWatch(),
            },
            SkipCertificateCheck,
            (newSession, _) => OpenPortAsync(newSession),
            StopToken
        );

        Task OpenPortAsync(PetSetSession owner) =>
            owner.OpenPortAsync(LocalPort, AllowOtherUsers, SkipCertificateCheck, cluster.Clock, StopToken);
    }
}
