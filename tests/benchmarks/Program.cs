using ConsulPets.Benchmarks;
using ConsulPets.Benchmarks.Hosting;
using ConsulPets.Benchmarks.Rows;

// This mode runs in new processes, which the program starts itself.
if (args is ["session", var manifest, var script])
{
    return HostMode.Run(manifest, script);
}

try
{
    Settings.Read(args);
}
catch (Exception exception) when (exception is ArgumentException or FormatException)
{
    await Console.Error.WriteLineAsync(exception.Message);
    return 2;
}

// Without this variable, the PowerShell that the benchmarks start requires .NET 10.
Environment.SetEnvironmentVariable("DOTNET_ROLL_FORWARD", "Major");
Console.WriteLine(
    $"{Environment.ProcessorCount} processors, .NET {Environment.Version}, medians of {Settings.Runs} alternating runs"
);
Directory.CreateDirectory(Settings.TempFolder);
try
{
    await MeasureAsync();
    return 0;
}
finally
{
    Directory.Delete(Settings.TempFolder, recursive: true);
}

static async Task MeasureAsync()
{
    bool hasCluster = Settings.KubeConfig is not null;
    if (!hasCluster)
    {
        Console.WriteLine(
            "The groups that need a cluster are skipped. "
                + "To run them, set CONSULPETS_TEST_KUBECONFIG or use --kubeconfig."
        );
    }

    if (IsSelected("import"))
    {
        await FreshRows.MeasureImportAsync();
    }

    if (IsSelected("first") && hasCluster)
    {
        await FreshRows.MeasureFirstCommandAsync();
    }

    if (Settings.Consul is null)
    {
        Console.WriteLine(
            "The groups 'members' and 'snapshot' are skipped, because no Consul program was found. "
                + "To run them, set CONSULPETS_TEST_CONSUL."
        );
    }

    if (IsSelected("members") && Settings.Consul is not null)
    {
        await WarmRows.MeasureMembersAsync();
    }

    if (IsSelected("snapshot") && Settings.Consul is not null)
    {
        await SnapshotRows.MeasureAsync();
    }

    if (Settings.OnlyGroup == "measure" && Settings.Consul is not null)
    {
        await MeasureRows.MeasureAsync();
    }

    if (Settings.OnlyGroup == "data" && Settings.Consul is not null)
    {
        await DataRows.MeasureAsync();
    }

    if (IsSelected("sandbox"))
    {
        await SandboxRows.MeasureStartAsync();
        await SandboxRows.MeasureListsAsync();
    }

    if (Settings.OnlyGroup == "services")
    {
        await CatalogRows.MeasureServicesAsync();
    }

    // These groups take ten minutes each, so they run only on request.
    if (Settings.OnlyGroup == "catalog")
    {
        await CatalogRows.MeasureAsync();
    }

    if (Settings.OnlyGroup == "churn")
    {
        await SandboxRows.MeasureChurnAsync();
    }

    if (IsSelected("far") && hasCluster && Settings.Images is [var image, var otherImage])
    {
        await FarRows.MeasureAsync(image, otherImage);
    }

    if ((IsSelected("sets") || IsSelected("wait")) && hasCluster)
    {
        await using BenchSet set = await BenchSet.CreateAsync();
        if (IsSelected("sets"))
        {
            await WarmRows.MeasureSetsAsync(set);
        }

        if (IsSelected("wait"))
        {
            await WarmRows.MeasureWaitAsync(set);
        }
    }
}

static bool IsSelected(string group) => Settings.OnlyGroup is null || Settings.OnlyGroup == group;
