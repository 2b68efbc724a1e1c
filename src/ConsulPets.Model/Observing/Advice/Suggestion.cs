namespace ConsulPets.Observing;

/// <summary>
/// A command that a check or an error suggests. People copy the first one, and scripts run them all, so each must be
/// safe on its own. The simulation in the tests runs those that change servers or volumes.
/// </summary>
internal abstract record Suggestion
{
    private Suggestion() { }

    /// <summary>
    /// Whether the command is an operation on the whole set. Nothing else may change the set until it is complete.
    /// </summary>
    public bool IsOperation => this is Resize or Resume or Suspend or Update or Undo or UndoRelease or Reset or Protect;

    /// <summary>
    /// Whether the command would interfere with an operation. One that removes dead voters does not, because the
    /// operation waits for it.
    /// </summary>
    public bool InterferesWithOperation => IsOperation || this is SetMinQuorum;

    /// <summary>Whether the command changes something.</summary>
    public bool MakesChanges => this is not (Show or Wait or Preview);

    /// <summary>
    /// Returns the command that patches Services. With a name as its argument, kubectl would need "get", which the
    /// operator role lacks.
    /// </summary>
    public static Suggestion PatchServices(IEnumerable<string> names, string patch) =>
        new Configure(
            $"kubectl patch --filename=- --type=merge --patch {patch}",
            string.Concat(
                names.Select(static name =>
                    $$$"""{"apiVersion":"v1","kind":"Service","metadata":{"name":"{{{name}}}"}}"""
                )
            )
        );

    public static Suggestion DescribePod(string pod) => new Show($"kubectl describe pod {pod}");

    public static Suggestion ShowWarnings(string set) => new Show($"Get-ConsulPetLog {set} -Level Warning -Tail 20");

    /// <summary>Returns the command with which a finding ends if its cause is not known.</summary>
    /// <param name="pod">The <c>namespace/name</c> of an application's Pod.</param>
    public static Suggestion ShowFacts(string set, string? pod = null) =>
        new Show($"Get-ConsulDiagnostic {set}{pod:-Pod}");

    /// <summary>Returns the command as a user can paste it.</summary>
    public string ToCommandText(ObservedWorkload workload) =>
        this is Sequence sequence
            ? string.Join("; ", sequence.Steps.Select(step => step.ToCommandText(workload)))
            : ToCommand(workload).ToString();

    /// <summary>Returns the command with its location.</summary>
    public ShellCommand ToCommand(ObservedWorkload workload)
    {
        ShellCommand command = ToCommand(workload.Name);
        command.Scope = this is Show { IsClusterWide: true }
            ? workload.Scope with
            {
                Namespace = null,
            }
            : workload.Scope;
        return command;
    }

    /// <summary>Returns the command for an error, to which the cmdlet adds its own location.</summary>
    public ShellCommand ToCommand(string set)
    {
        ShellCommand copy = $"{BuildCommand(set)}";
        copy.Source = this;
        copy.Input = (this as Configure)?.Input;
        return copy;
    }

    private ShellCommand BuildCommand(string set) =>
        this switch
        {
            Show show => show.Command,
            Wait wait => ShellCommand.Create($"Wait-ConsulPetSet {set} -For {wait.Condition}"),
            Configure configure => configure.Command,
            SetMinQuorum autopilot => ShellCommand.Create($"Set-ConsulAutopilot {set} -MinQuorum {autopilot.Number}"),
            Restart { Servers: { } servers } restart => ShellCommand.Create(
                $"Restart-ConsulPet {servers} -PetSet {set}{restart.Waits:-Wait}"
            ),
            Restart => ShellCommand.Create($"Restart-ConsulPetSet {set}"),
            DeletePods pods => ShellCommand.Create(
                $"kubectl delete pod{pods.Servers.Select(static server => ShellCommand.Create($" {server}"))}"
            ),
            Reset reset => ShellCommand.Create($"Reset-ConsulPet {reset.Servers} -PetSet {set}"),
            Resize(int size, VolumePolicy volumes) => ShellCommand.Create(
                $"Resize-ConsulPetSet {set} -Replicas "
                    + $"{size}{size % 2 == 0:-Force}{volumes == VolumePolicy.Delete:-VolumePolicy Delete}"
            ),
            Resume resume => ShellCommand.Create($"Resume-ConsulPetSet {set}{resume.Replicas:-Replicas}"),
            Suspend => ShellCommand.Create($"Suspend-ConsulPetSet {set}"),
            Update update => ShellCommand.Create(
                $"Update-ConsulPetSet {set}{update.Image:-Image}{update.UnhealthyFirst:-UnhealthyFirst}"
            ),
            Change change => ShellCommand.Create($"Update-ConsulPetSet {set}{change.Arguments}"),
            Undo undo => ShellCommand.Create($"Undo-ConsulPetSet {set}{(int?)undo.Revision:-ToRevision}"),
            UndoRelease undo => ShellCommand.Create($"Undo-ConsulRelease {undo.Release}"),
            Protect protect => protect.Goal.ToCommand(set),
            Preview { Command: Resize resize } when resize.Replicas % 2 == 0 => ShellCommand.Create(
                $"{resize.ToCommand(set)} -WhatIf"
            ),
            Preview preview => ShellCommand.Create($"{preview.Command.ToCommand(set)} -Force -WhatIf"),
            RestoreBackup restore => ShellCommand.Create(
                $"Restore-ConsulSnapshot -Backup {restore.Backup} -PetSet {set}"
            ),
            Repair => ShellCommand.Create($"Repair-ConsulQuorum {set}"),
            RemoveStale => ShellCommand.Create($"Remove-StalePet {set}"),
            _ => throw new InvalidOperationException(ToString()),
        };

    /// <summary>A command that only reads.</summary>
    /// <param name="IsClusterWide">Whether it shows an object without a namespace, such as a node.</param>
    public sealed record Show(ShellCommand Command, bool IsClusterWide = false) : Suggestion;

    /// <summary>A check suggests it only while something advances.</summary>
    public sealed record Wait(WaitCondition Condition) : Suggestion;

    /// <summary>
    /// A command that neither stops a server nor deletes data: for certificates, backups, and disruption budgets.
    /// </summary>
    /// <param name="Input">The text that the command reads.</param>
    public sealed record Configure(ShellCommand Command, string? Input = null) : Suggestion;

    /// <summary>Several commands in one line. Only a check can suggest it.</summary>
    public sealed record Sequence(IReadOnlyList<Suggestion> Steps) : Suggestion;

    public sealed record SetMinQuorum(int Number) : Suggestion;

    /// <param name="Servers">Null for all.</param>
    /// <param name="Waits">Whether the command waits until named servers vote again.</param>
    public sealed record Restart(IReadOnlyList<string>? Servers = null, bool Waits = true) : Suggestion;

    /// <summary>
    /// Starts servers again in a set without a leader, in which a restart cannot check quorum. The servers keep their
    /// data.
    /// </summary>
    public sealed record DeletePods(IReadOnlyList<string> Servers) : Suggestion;

    /// <summary>Deletes the data of servers. The others must have it.</summary>
    public sealed record Reset(IReadOnlyList<string> Servers) : Suggestion;

    public sealed record Resize(int Replicas, VolumePolicy Volumes = VolumePolicy.Retain) : Suggestion;

    /// <param name="Replicas">Null if the size is recorded.</param>
    public sealed record Resume(int? Replicas = null) : Suggestion;

    public sealed record Suspend : Suggestion;

    /// <param name="Image">Null to complete an interrupted rollout.</param>
    /// <param name="UnhealthyFirst">Whether a server that cannot start needs the new image before the others.</param>
    public sealed record Update(string? Image = null, bool UnhealthyFirst = false) : Suggestion;

    /// <summary>Changes settings or volumes, one server at a time.</summary>
    /// <param name="Arguments">The parameters with their values, each after a space.</param>
    public sealed record Change(ShellCommand Arguments) : Suggestion;

    /// <param name="Revision">Null for the previous one.</param>
    public sealed record Undo(long? Revision = null) : Suggestion;

    /// <summary>Takes back a change that Helm has made. Unlike <see cref="Undo"/>, it restores all objects.</summary>
    public sealed record UndoRelease(string Release) : Suggestion;

    /// <summary>Continues an interrupted command, which the user has confirmed.</summary>
    public sealed record Protect(ProtectionGoal Goal) : Suggestion;

    /// <summary>Shows the plan of a command that needs -Force, which only a person may decide to use.</summary>
    public sealed record Preview(Suggestion Command) : Suggestion;

    /// <summary>
    /// Repairs a set that has no leader, or connects a server that runs alone or is reported as leaving.
    /// </summary>
    public sealed record Repair : Suggestion;

    /// <summary>Replaces all data with a backup. Only servers that have lost their data need it.</summary>
    public sealed record RestoreBackup(string Backup) : Suggestion;

    /// <summary>Removes members and Raft peers, but no volumes.</summary>
    public sealed record RemoveStale : Suggestion;
}
