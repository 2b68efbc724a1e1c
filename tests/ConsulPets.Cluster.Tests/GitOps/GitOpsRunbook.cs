using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The names of the PowerShell examples in docs/runbooks/gitops.md.</summary>
internal enum GitOpsStep
{
    StopOnErrors,
    Permit,
    SetUp,
    RollOut,
    RollOutWithFlux,
    RollOutWithHelmRelease,
    Revert,
    Pause,
    CommitAndResume,
    SuspendFlux,
    ResumeFlux,
    Resize,
}

/// <summary>
/// Follows the GitOps runbook in a clone of a new repository. The module runs as operator, and kubectl as
/// administrator.
/// </summary>
internal sealed class GitOpsRunbook : IDisposable
{
    private readonly Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("gitops.md");
    private readonly Shell shell;
    private readonly Kubectl kubectl;
    private readonly string controllerNamespace;
    private readonly string clone;

    public GitOpsRunbook(TestNamespace ns, Shell shell, string controllerNamespace)
    {
        Assert.Equal(Enum.GetValues<GitOpsStep>().Length, blocks.Count);
        this.shell = shell;
        this.controllerNamespace = controllerNamespace;
        kubectl = new Kubectl(ns);
        App = $"app-{ns.Name}";
        Origin = Path.Combine(ns.Folder, "origin.git");
        clone = Directory.CreateDirectory(Path.Combine(ns.Folder, "clone")).FullName;
        Git("init", "--bare", "--initial-branch=main", Origin);
        Git("init", "--initial-branch=main");
        Git("remote", "add", "origin", Origin);

        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Ok("$ExecutionContext.SessionState.Path.SetLocation($clone)", ("clone", clone));
        shell.Ok(
            "function global:kubectl { $runKubectl.Invoke([string[]]$args) }; "
                + "function global:git { $runGit.Invoke([string[]]$args) }",
            ("runKubectl", (Func<string[], string>)Kubectl),
            ("runGit", (Func<string[], string>)Git),
            ("app", App),
            ("release", "consul"),
            ("account", $"{ns.Name}:{TestNamespace.Account}")
        );
    }

    /// <summary>
    /// The name of the Application. It is unique, because Argo CD prunes the objects of any Application with the same
    /// name.
    /// </summary>
    public string App { get; }

    public string Origin { get; }

    public Action<string[]>? BeforeKubectl { get; set; }

    /// <summary>The manifests in the clone.</summary>
    public string Manifest => Path.Combine(clone, "consul.yaml");

    public ShellResult Follow(GitOpsStep step) =>
        shell.Ok(
            (blocks[nameof(GitOpsStep.StopOnErrors)] + blocks[step.ToString()])
                .Replace("--namespace argocd", $"--namespace {controllerNamespace}", StringComparison.Ordinal)
                .Replace("--namespace flux-system", $"--namespace {controllerNamespace}", StringComparison.Ordinal)
                .Replace("consulpets-applications", App, StringComparison.Ordinal)
        );

    /// <summary>Replaces a text in the manifests, and pushes the change.</summary>
    public void Commit(string text, string replacement)
    {
        string manifest = File.ReadAllText(Manifest);
        Assert.Contains(text, manifest, StringComparison.Ordinal);
        File.WriteAllText(Manifest, manifest.Replace(text, replacement, StringComparison.Ordinal));
        Push();
    }

    public void Push()
    {
        Git("add", ".");
        Git("commit", "-m", "Change Consul");
        Git("push");
    }

    public string Git(params string[] arguments) =>
        AdminProgram.Start(
            "git",
            [
                "-C",
                clone,
                "-c",
                "user.name=Test",
                "-c",
                "user.email=test@example.com",
                "-c",
                "commit.gpgSign=false",
                "-c",
                "push.default=current",
                .. arguments,
            ]
        );

    public void Dispose() => kubectl.Run($"delete clusterrole,clusterrolebinding {App} --ignore-not-found");

    private string Kubectl(string[] arguments)
    {
        BeforeKubectl?.Invoke(arguments);
        return kubectl.Run(arguments);
    }
}
