using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Backups;

/// <summary>Gives scheduled backups the <see cref="InjectorExemption"/> before they need it.</summary>
internal sealed class BackupExemption(ClusterConnection cluster, string namespaceName)
{
    private readonly InjectorExemptionReader reader = new(cluster, namespaceName);

    /// <summary>Returns the value of the label in a CronJob. Null if it has none.</summary>
    public static string? FindValue(JsonElement? cronJob) =>
        BackupManifest.GetTemplate(cronJob ?? default).Labels().GetValueOrDefault(InjectorExemption.Key);

    /// <summary>Adds the label to a Pod template, and returns its value. Null if the template gets no label.</summary>
    /// <param name="isRejected">Whether an injector, which can be in another namespace, has rejected the Pod.</param>
    public async Task<string?> ApplyAsync(
        JsonObject template,
        string? liveValue,
        bool isRejected,
        CancellationToken cancellationToken
    )
    {
        string? value = await cluster.TryAsync("cannot look for an injector", () =>
            reader.FindValueAsync(cancellationToken)
        );
        value ??= liveValue;
        if (value is null && !isRejected)
        {
            return null;
        }

        InjectorExemption? exemption = await cluster.TryAsync("cannot exempt the backups from the injector", () =>
            reader.ReadPermanentAsync(value ?? InjectorExemption.DefaultValue, cancellationToken)
        );
        if (exemption?.FindConflict(JsonSerializer.SerializeToElement(template).Labels()) is not null)
        {
            return null;
        }

        // A failed read neither adds nor removes the label.
        string? newValue = exemption?.Value ?? liveValue;
        if (newValue is not null)
        {
            template["metadata"]!["labels"]![InjectorExemption.Key] = newValue;
        }

        return newValue;
    }

    /// <summary>Returns how to make the runs independent of the injector. Null if they are.</summary>
    public async Task<string?> FindAdviceAsync(JsonElement cronJob, CancellationToken cancellationToken)
    {
        const string Remedy = "To exempt the backups from the injector, run Enable-ConsulBackup again.";
        if (FindValue(cronJob) is not null || await reader.FindValueAsync(cancellationToken) is not { } value)
        {
            return null;
        }

        try
        {
            InjectorExemption exemption = await reader.ReadPermanentAsync(value, cancellationToken);
            return exemption.FindConflict(BackupManifest.GetTemplate(cronJob).Labels()) ?? Remedy;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return $"{Remedy} That command needs a read that has failed here: {exception.Message}";
        }
    }
}
