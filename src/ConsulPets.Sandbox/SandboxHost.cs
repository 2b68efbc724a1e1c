using System.Security.Cryptography;
using ConsulPets.Sandbox.Admission;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.ConsulBinaries;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Faults;
using ConsulPets.Sandbox.Pods;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox;

/// <summary>The options of a sandbox.</summary>
internal sealed record SandboxOptions
{
    /// <summary>
    /// The folder for the kubeconfig, logs, and volumes. By default, a folder of the user that is deleted at the end.
    /// </summary>
    public string? Folder { get; init; }

    /// <summary>The number of simulated nodes.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>The Consul program to run, or null to find one.</summary>
    public string? ConsulProgram { get; init; }
}

/// <summary>A running sandbox: the API server, the controllers, and the Pods.</summary>
internal sealed class SandboxHost : IAsyncDisposable
{
    private readonly CancellationTokenSource shutdownSource = new();
    private readonly TaskCompletionSource failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SandboxOptions options;
    private readonly FileStream folderLock;
    private readonly ConsulFinder finder;
    private readonly LoopbackAddresses addresses;
    private readonly List<Task> controllerTasks = [];
    private SandboxCertificates? certificates;
    private ApiServer? server;

    private SandboxHost(SandboxOptions options, Action<string> progress)
    {
        this.options = options;
        folderLock = options.Folder is null ? LockUserFolder() : FolderLock.Acquire(Path.GetFullPath(options.Folder));
        addresses = LoopbackAddresses.Claim();
        finder = new ConsulFinder(ConsulSearch.FromEnvironment(options.ConsulProgram), progress);
    }

    public string KubeConfig => Path.Combine(Folder, "kubeconfig");

    /// <summary>The image that stands for the Consul program.</summary>
    public string ConsulImage { get; private set; } = string.Empty;

    private string Folder => Path.GetDirectoryName(folderLock.Name)!;

    /// <exception cref="InvalidOperationException">
    /// Another sandbox uses the folder, or no Consul program can be found.
    /// </exception>
    public static async Task<SandboxHost> StartAsync(
        SandboxOptions options,
        Action<string> progress,
        CancellationToken cancellationToken
    )
    {
        var host = new SandboxHost(options, progress);
        try
        {
            await host.StartAsync(cancellationToken);
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until a task completes or the user ends the program.</summary>
    /// <exception cref="InvalidOperationException">A part of the sandbox failed.</exception>
    public async Task WaitAsync(Task task, CancellationToken cancellationToken)
    {
        await Task.WhenAny(task, failure.Task, Task.Delay(Timeout.Infinite, cancellationToken));
        if (failure.Task.IsFaulted)
        {
            await failure.Task;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await shutdownSource.CancelAsync();

        // The Pods still report to the store while they stop, so the API server ends after them.
        await Task.WhenAll(controllerTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (server is not null)
        {
            await server.DisposeAsync();
        }

        addresses.Dispose();
        certificates?.Dispose();
        finder.Dispose();
        shutdownSource.Dispose();
        if (options.Folder is null)
        {
            PodProcesses.DeleteFolder(Folder);
        }

        await folderLock.DisposeAsync();
    }

    // If a sandbox is killed, its Pods keep running. The next sandbox takes the same folder and ends them.
    private static FileStream LockUserFolder()
    {
        string dataFolder = Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData,
            Environment.SpecialFolderOption.DoNotVerify
        );
        for (int number = 1; ; number++)
        {
            try
            {
                return FolderLock.Acquire(Path.Combine(dataFolder, "consulpets", $"sandbox-{number}"));
            }
            catch (InvalidOperationException) when (number < 10)
            {
                // Another sandbox runs in this folder.
            }
        }
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        Task<SandboxCertificates> certificatesTask = Task.Run(SandboxCertificates.Create, cancellationToken);
        IReadOnlyList<ConsulBinary> programs = await finder.FindAllAsync(cancellationToken);
        certificates = await certificatesTask;
        ConsulImage = $"hashicorp/consul:{programs[0].Version}";
        var store = new ObjectStore();
        var registry = new ObjectRegistry(store, TimeProvider.System, new ServiceAddresses(addresses.Block));
        var images = new ImageCatalog(
            programs.Select(static program => (program.Version, program.Path)),
            async version => (await finder.FindAsync(version, shutdownSource.Token))?.Path
        );
        var context = new ControllerContext
        {
            Registry = registry,
            Events = new EventRecorder(registry),
            CaPem = certificates.CaPem,
            VolumeFolder = Path.Combine(Folder, "volumes"),
            Nodes = options.Nodes,
            Images =
            [
                .. programs.Select(static program => $"docker.io/hashicorp/consul:{program.Version}"),
                "docker.io/library/consul:latest",
                "docker.io/library/busybox:latest",
            ],
        };
        var podRuntime = new PodRuntime(
            context,
            addresses,
            images,
            new PodRuntimeOptions
            {
                Folder = Path.Combine(Folder, "pods"),
                IssueToken = (namespaceName, account) => IssueToken(registry, namespaceName, account),
            }
        );
        var rules = new FaultRules();
        var faults = new FaultRoutes(rules, podRuntime);
        string token = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
        server = await ApiServer.StartAsync(
            new ApiServerSettings(
                registry,
                podRuntime,
                new FaultInjector(rules, store),
                token,
                certificates,
                AdministratorRoutes: faults.TryAnswerAsync
            ),
            cancellationToken
        );
        Bootstrap.CreateInitialObjects(context);
        foreach (IController controller in (IEnumerable<IController>)[podRuntime, .. context.CreateControllers()])
        {
            controllerTasks.Add(RunAsync(controller));
        }

        KubeConfigWriter.Write(KubeConfig, server.Address, certificates, token);
    }

    private string? IssueToken(ObjectRegistry registry, string namespaceName, string account) =>
        registry.Find(ResourceKinds.ServiceAccounts, namespaceName, account) is { } serviceAccount
            ? server?.Tokens.Issue(serviceAccount)
            : null;

    // Without one of its controllers, the sandbox would look like a cluster that does not respond.
    private async Task RunAsync(IController controller)
    {
        try
        {
            await Task.Run(() => controller.RunAsync(shutdownSource.Token), CancellationToken.None);
        }
        catch (OperationCanceledException) when (shutdownSource.IsCancellationRequested)
        {
            // The sandbox is stopping.
        }
        catch (Exception exception)
        {
            failure.TrySetException(
                new InvalidOperationException($"{controller.Name}: {exception.Message}", exception)
            );
        }
    }
}
