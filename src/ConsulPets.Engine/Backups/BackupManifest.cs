using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>Builds the CronJob and the volume claim of a set's backups. Both have the same name.</summary>
internal static class BackupManifest
{
    public const string Folder = "/backups";

    public const string Volume = "backups";

    public const string BackupContainer = "backup";

    /// <summary>The variable with the name of the set.</summary>
    public const string SetVariable = "SET";

    /// <summary>The variable with the number of tested backups to keep.</summary>
    public const string KeepVariable = "KEEP";

    private const string CredentialsFolder = "/credentials";

    private const int SecondsPerHour = 3600;

    /// <summary>Selects the objects of all backups.</summary>
    public const string Selector =
        $"{PetSetLabels.ManagedBy}={PetSetLabels.Manager},app.kubernetes.io/component=backup";

    /// <summary>Returns a container of the CronJob. It is undefined if there is none.</summary>
    public static JsonElement GetContainer(JsonElement cronJob, string name = BackupContainer) =>
        GetTemplate(cronJob)
            .Items("spec", "initContainers")
            .Concat(GetTemplate(cronJob).Items("spec", "containers"))
            .FirstOrDefault(container => container.Text("name") == name);

    /// <inheritdoc cref="VaultRisk.AllowsHttp"/>
    public static bool AllowsHttp(JsonElement cronJob) =>
        GetContainer(cronJob).Texts("command").Any(VaultRisk.AllowsHttp);

    public static JsonElement GetTemplate(JsonElement cronJob) =>
        cronJob.Find("spec", "jobTemplate", "spec", "template") ?? default;

    public static JsonElement RemoveServiceAccount(JsonObject template)
    {
        template["spec"]!.AsObject().Remove("serviceAccountName");
        return JsonSerializer.SerializeToElement(template);
    }

    /// <summary>Returns the value of a variable of a container. Empty if there is none.</summary>
    public static string GetVariable(JsonElement container, string name) =>
        container.Items("env").FirstOrDefault(variable => variable.Text("name") == name).Text("value");

    public static string GetName(string setName) => $"{setName}-backup";

    /// <summary>Returns whether a Job is a run of the backups of a set. Its name ends with the time.</summary>
    public static bool IsJobOf(string setName, string job) =>
        job.TrimEnd("0123456789".ToCharArray()) == $"{GetName(setName)}-";

    /// <summary>
    /// Returns the names of the containers that a webhook has added to the Pod of a run, and that Kubernetes does not
    /// end.
    /// </summary>
    public static string[] GetSidecarNames(JsonElement pod) =>
        [
            .. pod.Items("spec", "containers")
                .Select(static container => container.Text("name"))
                .Except([BackupContainer, DestinationPod.UploadContainer]),
        ];

    /// <summary>Returns the volume for the specification of a Pod.</summary>
    public static JsonObject BuildPodVolume(string setName) => HelperPod.CreateClaimVolume(Volume, GetName(setName));

    public static JsonObject BuildClaim(ObservedWorkload workload, string size, string? storageClass) =>
        BuildObject(KubernetesResource.Claims, workload, "spec", KubernetesJson.CreateClaimSpec(size, storageClass));

    /// <param name="template">The template of the servers' Pods.</param>
    /// <param name="service">The Service that leads to the servers, and their port.</param>
    public static JsonObject BuildCronJob(
        KubernetesResource resource,
        ObservedWorkload workload,
        JsonElement template,
        (string Name, ConsulPort Port) service,
        BackupSchedule schedule,
        string? licensePath = null
    )
    {
        var labels = new Dictionary<string, string>(
            BuildLabels(workload.Name).Concat(DestinationPod.BuildLabels(schedule.Destination))
        );
        var podTemplate = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["labels"] = Sidecars.CreateLabels(template, labels),
                ["annotations"] = Sidecars.CreateAnnotations(template),
            },
            ["spec"] = BuildPodSpec(workload, template, service, schedule, licensePath),
        };
        var jobSpec = new JsonObject
        {
            // The node can be drained during the first try.
            ["backoffLimit"] = 1,
            ["activeDeadlineSeconds"] = SecondsPerHour,
            ["template"] = podTemplate,
        };
        var spec = new JsonObject
        {
            ["schedule"] = schedule.Cron,
            ["suspend"] = schedule.IsDisabled,
            ["concurrencyPolicy"] = "Forbid",
            // Without a limit, Kubernetes 1.20 never continues after it has missed 100 runs, for example of disabled
            // backups.
            ["startingDeadlineSeconds"] = SecondsPerHour,
            ["successfulJobsHistoryLimit"] = 3,
            ["failedJobsHistoryLimit"] = 3,
            ["jobTemplate"] = new JsonObject { ["spec"] = jobSpec },
        };
        return BuildObject(resource, workload, "spec", spec);
    }

    // These Pods must not match the selector of the set or of its Services.
    private static Dictionary<string, string> BuildLabels(string setName) =>
        new(StringComparer.Ordinal)
        {
            ["app.kubernetes.io/name"] = "consul-backup",
            ["app.kubernetes.io/instance"] = GetName(setName),
            ["app.kubernetes.io/component"] = "backup",
            [PetSetLabels.ManagedBy] = PetSetLabels.Manager,
        };

    /// <summary>Returns an object with the name and the labels of the backups, and one more field.</summary>
    public static JsonObject BuildObject(
        KubernetesResource resource,
        ObservedWorkload workload,
        string field,
        JsonObject content
    ) =>
        new()
        {
            ["apiVersion"] = resource.ApiVersion,
            ["kind"] = resource.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = GetName(workload.Name),
                ["namespace"] = workload.Namespace,
                ["labels"] = PetSetLabels.ToJson(BuildLabels(workload.Name)),
            },
            [field] = content,
        };

    private static JsonObject BuildPodSpec(
        ObservedWorkload workload,
        JsonElement template,
        (string Name, ConsulPort Port) service,
        BackupSchedule schedule,
        string? licensePath
    )
    {
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        JsonObject[] credentials = [.. BuildCredentialSources(workload.Credentials)];
        List<JsonNode> mounts = [HelperPod.CreateMount(Volume, Folder), HelperPod.CreateMount("tmp", "/tmp")];
        List<JsonNode> volumes = [BuildPodVolume(workload.Name), HelperPod.CreateEmptyVolume("tmp")];
        if (credentials.Length > 0)
        {
            mounts.Add(HelperPod.CreateMount("credentials", CredentialsFolder));
            volumes.Add(
                new JsonObject
                {
                    ["name"] = "credentials",
                    ["projected"] = new JsonObject { ["sources"] = new JsonArray([.. credentials]) },
                }
            );
        }

        JsonObject security = server
            .Find("securityContext")
            ?.Copy("runAsUser", "runAsGroup", "runAsNonRoot", "seccompProfile")
            ?? [];
        security["allowPrivilegeEscalation"] = false;
        security["readOnlyRootFilesystem"] = true;
        security["capabilities"] = new JsonObject { ["drop"] = new JsonArray("ALL") };
        var container = new JsonObject
        {
            ["name"] = BackupContainer,
            ["command"] = new JsonArray("/bin/sh", "-c", ShellScript.Read("backup.sh")),
            ["env"] = new JsonArray([.. BuildVariables(workload, service.Port, service.Name, schedule)]),
            ["resources"] = HelperResources.CreateForBackup(server),
            ["securityContext"] = security,
            ["volumeMounts"] = new JsonArray([.. mounts]),
        };
        JsonObject spec = HelperPod.BuildSpec(template, server, container, [.. volumes]);
        HelperPod.AddLicense(spec, template, server, licensePath);
        if (schedule.Destination is { } destination)
        {
            DestinationPod.AddUpload(spec, destination, workload);
        }

        return spec;
    }

    private static IEnumerable<JsonNode> BuildVariables(
        ObservedWorkload workload,
        ConsulPort port,
        string service,
        BackupSchedule schedule
    )
    {
        yield return HelperPod.CreateVariable(SetVariable, workload.Name);
        yield return HelperPod.CreateVariable(KeepVariable, FormattableString.Invariant($"{schedule.Keep}"));
        yield return HelperPod.CreateVariable(
            "CONSUL_HTTP_ADDR",
            FormattableString.Invariant($"{port.Scheme}://{service}.{workload.Namespace}.svc:{port.Number}")
        );
        if (workload.Credentials.Token is not null)
        {
            yield return HelperPod.CreateVariable("CONSUL_HTTP_TOKEN_FILE", $"{CredentialsFolder}/token");
        }

        if (workload.Credentials.CACertificate is not null)
        {
            yield return HelperPod.CreateVariable("CONSUL_CACERT", $"{CredentialsFolder}/ca.crt");

            // The certificates of this module and of HashiCorp's chart contain this name, but not always that of the
            // Service.
            yield return HelperPod.CreateVariable("CONSUL_TLS_SERVER_NAME", "localhost");
        }
    }

    // A chart's Secret can be missing if ACLs are not enabled.
    private static IEnumerable<JsonObject> BuildCredentialSources(CredentialReferences references)
    {
        foreach (var (source, file) in new[] { (references.Token, "token"), (references.CACertificate, "ca.crt") })
        {
            if (source is null)
            {
                continue;
            }

            string field = source.Kind == KubernetesResource.Secrets.Kind ? "secret" : "configMap";
            yield return new JsonObject
            {
                [field] = new JsonObject
                {
                    ["name"] = source.Name,
                    ["optional"] = true,
                    ["items"] = new JsonArray(new JsonObject { ["key"] = source.Key, ["path"] = file }),
                },
            };
        }
    }
}
