using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>
/// With CONSULPETS_WRITE_EVIDENCE=1, stores what the module reads about a broken set, so that the Model's tests can
/// replay it. The engine is loaded by the module, so it is called by reflection.
/// </summary>
internal static class EvidenceRecorder
{
    private static readonly JsonSerializerOptions Options = new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(static type =>
            type.Properties.Where(static property => property.Set is null)
                .ToList()
                .ForEach(property => type.Properties.Remove(property))
        ),
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter() },
    };

    public static void Record(TestNamespace ns, string set, string name, bool asAdmin)
    {
        if (Environment.GetEnvironmentVariable("CONSULPETS_WRITE_EVIDENCE") != "1")
        {
            return;
        }

        CancellationToken cancellationToken = CancellationToken.None;
        object choice = CreateInstance("ClusterChoice", asAdmin ? ns.Cluster.AdminKubeConfig : ns.KubeConfig, null);
        object api = CreateInstance(
            "KubernetesApi",
            GetTaskResult(
                GetEngineType("KubernetesConnection").GetMethod("OpenAsync")!.Invoke(null, [choice, cancellationToken])
            )
        );
        object cluster = CreateInstance("ClusterConnection", api);
        cluster
            .GetType()
            .GetProperty("Route")!
            .SetValue(cluster, CreateInstance("SessionRoute", api, Guid.Empty, null, null, null, false));
        object observer = CreateInstance("PetSetObserver", cluster);
        MethodInfo observe = observer.GetType().GetMethod("ObserveAsync")!;
        object questions = Activator.CreateInstance(
            observe.GetParameters()[1].ParameterType,
            false,
            false,
            true,
            true,
            true
        )!;
        object observation = Call(
            observer,
            "ObserveAsync",
            Call(observer, "GetWorkloadAsync", ns.Name, set, cancellationToken),
            questions,
            cancellationToken
        );
        var diagnosis = (ITuple)Call(
            CreateInstance("CauseReader", cluster, observation, cancellationToken),
            "DiagnoseAsync"
        );

        JsonNode recording = JsonSerializer.SerializeToNode(
            new Dictionary<string, object?> { ["Set"] = ClearCause(diagnosis[0]!), ["Evidence"] = diagnosis[1] },
            Options
        )!;
        recording["Set"]!.AsObject().Remove("KubeConfig");
        RemoveCommonSettings([
            .. recording["Set"]!["Servers"]!.AsArray().Select(static server => server!["Settings"]!.AsObject()),
        ]);
        recording["Set"]!["Workload"]!.AsObject().Remove("Scope");
        recording["Set"]!["Pods"]!.AsArray().ToList().ForEach(static pod => pod!.AsObject().Remove("StartedImage"));
        foreach (JsonNode? log in recording["Evidence"]!["Logs"]!.AsArray())
        {
            JsonArray lines = log!["Lines"]!.AsArray();
            lines.RemoveRange(0, Math.Max(0, lines.Count - 30));
            log["Start"]!.AsArray().RemoveAll(static line => (string?)line!["Level"] is not ("Warning" or "Error"));
        }

        string path = Repository.PathOf(
            "tests",
            "ConsulPets.Model.Tests",
            "Diagnostics",
            "Recorded",
            $"{name}-{ns.Cluster.ConsulVersion}.json"
        );
        File.WriteAllText(path, recording.ToJsonString(Options) + "\n");
    }

    private static object ClearCause(object observation)
    {
        observation.GetType().GetProperty("Cause")!.SetValue(observation, null);
        return observation;
    }

    // Each server reports some hundred settings, and the rules read only two of those on which all servers agree.
    private static void RemoveCommonSettings(JsonObject[] servers)
    {
        foreach (
            string name in servers
                .SelectMany(static settings => settings.Select(static setting => setting.Key))
                .Except(["DataDir", "RaftTrailingLogs"])
                .ToArray()
        )
        {
            if (servers.All(settings => JsonNode.DeepEquals(settings[name], servers[0][name])))
            {
                Array.ForEach(servers, settings => settings.Remove(name));
            }
        }
    }

    private static Type GetEngineType(string name) =>
        AppDomain
            .CurrentDomain.GetAssemblies()
            .First(static assembly => assembly.GetName().Name == "ConsulPets.Engine")
            .GetTypes()
            .Single(type => type.Name == name);

    private static object CreateInstance(string type, params object?[] arguments) =>
        Activator.CreateInstance(GetEngineType(type), arguments)!;

    private static object Call(object target, string method, params object?[] arguments) =>
        GetTaskResult(target.GetType().GetMethod(method)!.Invoke(target, arguments));

    private static object GetTaskResult(object? task) => task!.GetType().GetProperty("Result")!.GetValue(task)!;
}
