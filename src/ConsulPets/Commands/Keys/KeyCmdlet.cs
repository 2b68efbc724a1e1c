using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>A command for keys. A piped key leads to its own set, unless parameters name another one.</summary>
public abstract partial class KeyCmdlet : DataCmdlet
{
    private readonly Dictionary<DataSource, bool> hasLeadingSlashes = [];

    [Parameter]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public virtual PetSetReference? PetSet { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? Address;

    private protected PetSetReference? SpecifiedPetSet => WasSpecified(nameof(PetSet)) ? PetSet : null;

    // PowerShell also binds these parameters to the properties of the input.
    private protected DataLocation SpecifiedLocation =>
        new()
        {
            Address = Address,
            KubeConfig = WasSpecified(nameof(KubeConfig)) ? FilePaths.Resolve(SessionState, KubeConfig!) : null,
            Context = WasSpecified(nameof(Context)) ? Context : null,
            Namespace = WasSpecified(nameof(Namespace)) ? Namespace : null,
            PetSet = SpecifiedPetSet?.ToString(),
        };

    /// <summary>Returns where the command looks for a key. Only the pipeline thread can call this method.</summary>
    private protected DataLocation GetTarget(KeyInput? input)
    {
        DataLocation specified = SpecifiedLocation;

        // A session and a pet set object have their own location.
        if (input is null || Session is not null || SpecifiedPetSet is { Text: null })
        {
            return specified;
        }

        DataLocation target = input.ReadOrigin(specified).GetTarget(specified);
        bool isUnknown = specified == DataLocation.Default && input.HasLostOrigin;
        bool isUntrusted = Address is null && target.Address is not null && input.HasCopiedAddress;
        if (isUnknown || isUntrusted)
        {
            throw ErrorRecords.InvalidArgument(
                isUnknown
                    ? "The key from the pipeline has lost the properties that name its pet set."
                    : "The input has the column 'Address'. The command sends no token to an address from a copy.",
                "Specify the target with -PetSet, -Context, -Namespace, -Session, or -Address.",
                MyInvocation.MyCommand.Name
            );
        }

        return target;
    }

    /// <summary>Refuses a key whose names now lead to another cluster, unless the user has named it.</summary>
    private protected void RequireOwnServers(DataLocation origin, DataLocation target, DataSource source)
    {
        bool isNamed = Address is not null || Session is not null || SpecifiedPetSet is not null;
        if (!isNamed && origin.IsSameAs(target) && origin.HasOtherServersThan(source.Location))
        {
            throw ErrorRecords.InvalidArgument(
                $"{source.Name} has other servers than the cluster from which the key was read. Nothing was changed.",
                "Check $env:KUBECONFIG. To use this cluster anyway, specify it with -PetSet or -Address. "
                    + "The command then does not check whether the key has changed.",
                source.Name
            );
        }
    }

    /// <summary>
    /// Removes a leading slash, as the consul command does. Old versions of Consul can store names with one. If such a
    /// key exists, the slash stays, because the name would otherwise select another key.
    /// </summary>
    private protected async Task<string> TrimSlashAsync(DataSource source, string name)
    {
        if (name is not ['/', not '/', ..])
        {
            return name;
        }

        if (!hasLeadingSlashes.TryGetValue(source, out bool keepsSlash))
        {
            string[]? folders = await source.ReadIfPermittedAsync("cannot list the keys", _ =>
                new KeyReader(source).ListFolderAsync(string.Empty, StopToken)
            );
            keepsSlash = folders is not null && folders.Contains("/");
            hasLeadingSlashes[source] = keepsSlash;
        }

        return keepsSlash ? name : name[1..];
    }

    private protected async Task<KeyPattern> ParsePatternAsync(DataSource source, string text)
    {
        KeyInput.RequireShortName(text);

        // With an empty variable, "$prefix/*" must not select all keys.
        bool lacksPrefix = text is ['/', '*' or '?', ..];
        return new KeyPattern(lacksPrefix ? text : await TrimSlashAsync(source, text));
    }

    /// <summary>Refuses a pipeline. PowerShell would bind the namespace of a pet set, but not its name.</summary>
    private protected void RefusePipelineInput()
    {
        if (MyInvocation.ExpectingInput)
        {
            throw ErrorRecords.InvalidArgument(
                $"{MyInvocation.MyCommand.Name} takes no input from the pipeline.",
                "Specify the file with -Path, and the pet set with -PetSet.",
                MyInvocation.MyCommand.Name
            );
        }
    }

    private protected static ConsulPetsException CreateNotFoundError(KeyPattern pattern, DataSource source)
    {
        ShellCommand location = source.Set is { } set
            ? ShellCommand.Create($"-PetSet {set.Workload.Name}")
            : ShellCommand.Create($"-Address {source.Address}");
        if (pattern.HasWildcard)
        {
            return new ConsulPetsException(
                ErrorId.KeyNotFound,
                $"No key of {source.Name} matches '{KeyInput.Show(pattern.Text)}'.",
                Advice.Run("Check the case. To list all keys", $"Get-ConsulKey {location}"),
                pattern.Text
            );
        }

        var key = new KeyEntry(pattern.Prefix, []);
        Advice advice = key.IsShownWhole
            ? Advice.Run(
                "Check the case. To list the keys that start with this name",
                $"Get-ConsulKey {pattern.Text + "*"} {location}"
            )
            : new Advice("Check that the command gets the name of a key, and not a value or a whole file.");
        return new(ErrorId.KeyNotFound, $"{source.Name} has no key '{key}'.", advice, pattern.Prefix);
    }
}
