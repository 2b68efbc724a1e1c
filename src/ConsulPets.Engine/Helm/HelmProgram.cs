using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace ConsulPets.Engine.Helm;

/// <summary>Runs the user's own Helm, without a shell, for the cluster and the namespace of a command.</summary>
internal sealed class HelmProgram(string path, KubernetesConnection connection, string namespaceName)
{
    // The first version with '--reset-then-reuse-values'.
    private static readonly Version MinVersion = new(3, 14);

    // With these, Helm would reach another cluster, use another account, or keep its revisions somewhere else.
    private static readonly string[] IgnoredVariables =
    [
        "HELM_KUBEAPISERVER",
        "HELM_KUBEASGROUPS",
        "HELM_KUBEASUSER",
        "HELM_KUBECAFILE",
        "HELM_KUBECONTEXT",
        "HELM_KUBETLS_SERVER_NAME",
        "HELM_KUBETOKEN",
        "HELM_DRIVER",
    ];

    private readonly string workingFolder = UserFile.CurrentFolder;

    public static ConsulPetsException CreateUnusableError(string message) =>
        new(ErrorId.HelmNotUsable, message, $"Install Helm {MinVersion} or later as 'helm', then retry.", "helm")
        {
            EndsCommand = true,
        };

    /// <exception cref="ConsulPetsException">HelmNotUsable.</exception>
    public async Task<Version> ReadVersionAsync(CancellationToken cancellationToken)
    {
        HelmResult result = await RunAsync(["version", "--template={{.Version}}"], cancellationToken);
        string text = result.Output.Trim().TrimStart('v').Split('-', '+')[0];
        if (!Version.TryParse(text, out Version? version))
        {
            throw CreateUnusableError($"'{path}' does not report a version of Helm. {result.Error}".TrimEnd());
        }

        return version >= MinVersion ? version : throw CreateUnusableError($"Helm {version} is too old.");
    }

    public async Task<HelmResult> RunAsync(IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        await using HelmProcess process = Start(arguments);
        return await process.Completion.WaitAsync(cancellationToken);
    }

    /// <param name="arguments">The command of Helm, and then its arguments.</param>
    /// <exception cref="ConsulPetsException">HelmNotUsable.</exception>
    public HelmProcess Start(IReadOnlyList<string> arguments)
    {
        var startInfo = new ProcessStartInfo(path, [arguments[0], .. GetLocationOptions(), .. arguments.Skip(1)])
        {
            WorkingDirectory = Directory.Exists(workingFolder) ? workingFolder : null,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        foreach (string variable in IgnoredVariables)
        {
            startInfo.Environment.Remove(variable);
        }

        try
        {
            return new HelmProcess(Process.Start(startInfo)!);
        }
        catch (Win32Exception exception)
        {
            string reason = new Win32Exception(exception.NativeErrorCode).Message;
            throw CreateUnusableError($"Cannot start '{path}': {Phrases.EndWithPeriod(reason)}");
        }
    }

    // The context is always named, because another terminal can switch the current one meanwhile.
    private IEnumerable<string> GetLocationOptions()
    {
        yield return $"--namespace={namespaceName}";
        if (connection.Context is { } context)
        {
            yield return $"--kube-context={context}";
        }

        if (connection.Choice.KubeConfig is { } file)
        {
            yield return $"--kubeconfig={file}";
        }
    }
}
