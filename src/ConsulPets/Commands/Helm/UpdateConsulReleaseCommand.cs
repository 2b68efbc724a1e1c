using System.Collections;
using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Completion;
using ConsulPets.Engine.Helm;
using ConsulPets.Helm;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Checks and runs <c>helm upgrade</c>, and rolls the change out to the servers, one at a time.</summary>
[Cmdlet(VerbsData.Update, "ConsulRelease", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class UpdateConsulReleaseCommand : ReleaseCmdlet
{
    private static readonly OperationTerms Terms = new("Upgrading", "Upgraded", "upgrade");

    [Parameter(Mandatory = true)]
    [ValidateNotNullOrEmpty]
    public string Chart { get; set; } = string.Empty;

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Version { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[] Values { get; set; } = [];

    [Parameter]
    [ValidateNotNull]
    public Hashtable? Set { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNull]
    public string[] ArgumentList { get; set; } = [];

    [Parameter]
    public SwitchParameter AllowDataLoss { get; set; }

    protected override async Task ProcessAsync()
    {
        HelmOptions.Check(ArgumentList)?.Throw(nameof(ArgumentList));
        using var upgrade = new HelmUpgrade(await ResolveChartAsync(), Version, ArgumentList);
        foreach (string file in Values)
        {
            upgrade.AddFile(HelmUpgrade.IsUrl(file) ? file : await ResolvePathAsync(file));
        }

        if (Set is not null)
        {
            upgrade.AddValues(JsonObject.Create(JsonValues.ToElement(Set, nameof(Set)))!);
        }

        await RunAsync(
            Terms,
            (_, release, helm) => upgrade.RenderAsync(helm, release.History, StopToken),
            AllowDataLoss
        );
    }

    // Helm knows neither PowerShell's drives nor '~'. As in Helm, a path takes precedence over a repository.
    private async Task<string> ResolveChartAsync()
    {
        if (HelmUpgrade.IsUrl(Chart))
        {
            return Chart;
        }

        string path = await ResolvePathAsync(Chart);
        return Path.Exists(path) ? path : Chart;
    }
}
