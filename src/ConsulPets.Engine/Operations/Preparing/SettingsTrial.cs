using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Asks the Consul of an image about the names in -ServerConfig that the module's list lacks.</summary>
internal sealed class SettingsTrial(ClusterConnection cluster, string settings)
{
    private readonly SettingProblem[] unknownSettings =
    [
        .. ServerConfigKeys
            .Check(ServerConfigText.Parse(settings))
            .Where(static problem => problem.UnknownKey is not null),
    ];

    /// <summary>Returns whether Consul has accepted the names. False if it was not asked, or cannot be.</summary>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public async Task<bool> RunAsync(PetSetSpecification newSet, CancellationToken cancellationToken)
    {
        if (unknownSettings.Length == 0)
        {
            return false;
        }

        // The account of the servers does not exist yet.
        JsonObject template = PodTemplate.Build(newSet with { ServerConfigJson = null });
        template["spec"]!.AsObject().Remove("serviceAccountName");
        JsonObject pod = ImageCheckPod.BuildWithoutFiles(
            (newSet.Namespace, GetPodName(newSet.Name, newSet.Image)),
            owner: null,
            JsonSerializer.SerializeToElement(template),
            newSet.Image,
            FormatUnknownNames()
        );
        return await RunAsync(pod, cancellationToken);
    }

    /// <inheritdoc cref="RunAsync(PetSetSpecification, CancellationToken)"/>
    public async Task<bool> RunAsync(ObservedWorkload workload, string image, CancellationToken cancellationToken)
    {
        if (unknownSettings.Length == 0)
        {
            return false;
        }

        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        JsonObject pod = ImageCheckPod.BuildWithoutFiles(
            (workload.Namespace, GetPodName(workload.Name, image)),
            HelperPod.CreateOwnerReference(workload),
            workloadJson.Template(),
            image,
            FormatUnknownNames()
        );
        return await RunAsync(pod, cancellationToken);
    }

    private async Task<bool> RunAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        ImageCheck? check = await cluster.TryAsync("cannot validate the settings", () =>
            new ImageChecker(cluster).RunAsync(pod, cancellationToken)
        );
        if (check is null or { Version: null or ImageCheck.UnknownVersion })
        {
            cluster.OnVerbose?.Invoke($"Consul cannot be asked about the unknown settings. {check?.Problem}".TrimEnd());
            return false;
        }

        // Other complaints can be about the settings and the files that this Pod lacks.
        if (ImageRules.RefusesFiles(check, isStartKnown: false))
        {
            throw CreateError(check.Version, check.ValidationError!);
        }

        return true;
    }

    // A misspelled name can have a secret as its value, and everyone who can list Pods reads their variables.
    private string FormatUnknownNames()
    {
        var root = new JsonObject();
        foreach (SettingProblem setting in unknownSettings)
        {
            JsonNode block = root;
            foreach (string name in setting.Section.Split('.', StringSplitOptions.RemoveEmptyEntries))
            {
                block = block[name] ??= new JsonObject();
            }

            block[setting.UnknownKey!] = null;
        }

        return root.ToJsonString();
    }

    private ConsulPetsException CreateError(string version, string complaint)
    {
        SettingProblem? setting = Array.Find(unknownSettings, setting =>
            complaint.Contains(setting.UnknownKey!, StringComparison.OrdinalIgnoreCase)
        );
        return new ConsulPetsException(
            ErrorId.ServerConfigInvalid,
            setting is null
                ? $"Consul {version} refuses -ServerConfig: {complaint.TrimEnd('.')}."
                : $"-ServerConfig contains {setting.Text}. The servers would not start.",
            setting?.Correction ?? $"Correct the setting, or remove it if Consul {version} does not have it.",
            "ServerConfig"
        );
    }

    // The command holds no Lease yet, so a Pod with the same name must have the same result.
    private string GetPodName(string set, string image)
    {
        string hash = Convert.ToHexString(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{image} {FormatUnknownNames()}")),
            0,
            4
        );
        return $"{set}-settings-{hash.ToLowerInvariant()}";
    }
}
