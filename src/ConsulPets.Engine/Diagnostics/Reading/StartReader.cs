using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds in a Pod template and its files what a new Pod depends on.</summary>
internal static partial class StartReader
{
    public static ObservedStart Read(PetSetObservation set, TemplateSources sources)
    {
        JsonElement server = sources.Server;
        string commandLine = server.CommandLine();

        // Consul reads only these extensions.
        string[] files =
        [
            .. sources
                .ListMountedEntries()
                .Where(static entry => Path.GetExtension(entry.Key) is ".json" or ".hcl")
                .Select(static entry => entry.Text),
            .. server
                .Items("env")
                .Where(static variable => variable.Text("name") == "CONSUL_LOCAL_CONFIG")
                .Select(static variable => variable.Text("value")),
        ];
        string settings = Comment().Replace(string.Join('\n', files.Prepend(commandLine)), string.Empty);
        Dictionary<string, string> labels = sources.Workload.Template().Labels();
        return new ObservedStart
        {
            Probes = [.. ReadProbes(sources)],
            JoinAddresses = FindJoinAddresses(set.Workload, sources, settings),
            Services = sources.Services?.Select(service => ParseService(service, labels)).ToArray(),
            RequiredFiles =
            [
                .. from entry in new TemplateReferences(sources.Workload).RequiredEntries
                group entry.Entry by (entry.Resource.Kind, entry.Name) into file
                select new RequiredFile(file.Key.Kind, file.Key.Name, [.. file.OfType<string>().Distinct()]),
            ],
            BrokenEntries = [.. EntryChecker.Find(sources, settings, set.ObservedAt)],
            UnreadFiles = sources.UnreadFiles,
            TemporaryData = FindTemporaryDataFolder(set, sources, files),
        };
    }

    private static ObservedService ParseService(JsonElement service, Dictionary<string, string> podLabels)
    {
        bool isHeadless = service.Text("spec", "clusterIP") == "None";
        Dictionary<string, string> selector = service.Map("spec", "selector");
        bool selectsServers = selector.Count > 0 && selector.All(label => CanHaveLabel(podLabels, label));
        return new ObservedService(
            service.Name(),
            isHeadless,
            selectsServers,
            service.Is("spec", "publishNotReadyAddresses")
        );
    }

    // The controller adds labels of its own to each Pod.
    private static bool CanHaveLabel(Dictionary<string, string> labels, KeyValuePair<string, string> label) =>
        labels.GetValueOrDefault(label.Key) == label.Value
        || label.Key.StartsWith("statefulset.kubernetes.io/", StringComparison.Ordinal);

    private static IEnumerable<ObservedProbe> ReadProbes(TemplateSources sources)
    {
        foreach (string kind in (string[])["readiness", "liveness", "startup"])
        {
            if (sources.Server.Find($"{kind}Probe") is not { } probe)
            {
                continue;
            }

            string command = string.Join(' ', probe.Texts("exec", "command"));
            IEnumerable<string?> scripts = FilePath()
                .Matches(command)
                .Select(path => sources.FindFileEntry(path.Value) is { Kind: "ConfigMap" } file ? file.Text : null);
            long period = probe.Number("periodSeconds") ?? 10;
            long failureThreshold = probe.Number("failureThreshold") ?? 3;
            double seconds = probe.Count("initialDelaySeconds") + (period * failureThreshold);
            string? request = probe.TextOrNull("httpGet", "path");
            yield return new ObservedProbe(
                kind,
                request ?? string.Join('\n', scripts.Prepend(command)),
                request is not null,
                TimeSpan.FromSeconds(seconds)
            );
        }
    }

    private static string[]? FindJoinAddresses(ObservedWorkload workload, TemplateSources sources, string settings)
    {
        IEnumerable<Capture> captures = JoinOption()
            .Matches(settings)
            .Concat(JoinSetting().Matches(settings))
            .SelectMany(static match => match.Groups["address"].Captures);
        string[] addresses =
        [
            .. captures.Select(address =>
                Variable()
                    .Replace(address.Value, name => FindVariableValue(sources, name.Groups["name"].Value) ?? name.Value)
            ),
        ];
        if (addresses.Length > 0)
        {
            bool hasUnresolvedVariable = addresses.Any(static address => address.AsSpan().ContainsAny("${`"));
            return hasUnresolvedVariable ? null : [.. addresses.Distinct()];
        }

        var references = new TemplateReferences(sources.Workload);
        bool areAllRead = sources.Files.Count == references.ConfigMaps.Count + references.Secrets.Count;
        bool knowsAllSettings = areAllRead && ImageChecker.IsStartKnown(workload);
        bool mentionsJoin = settings.Contains("join", StringComparison.OrdinalIgnoreCase);
        return knowsAllSettings && !mentionsJoin ? [] : null;
    }

    private static string? FindVariableValue(TemplateSources sources, string name)
    {
        JsonElement variable = sources.Server.Items("env").FirstOrDefault(candidate => candidate.Text("name") == name);
        return variable.Text("valueFrom", "fieldRef", "fieldPath") == "metadata.namespace"
            ? sources.Workload.Namespace()
            : variable.TextOrNull("value");
    }

    private static string? FindTemporaryDataFolder(PetSetObservation set, TemplateSources sources, string[] files)
    {
        string? reportedFolder = set
            .Servers.Select(static server => server.Settings.GetValueOrDefault("DataDir"))
            .FirstOrDefault(static path => path is not null);
        string? folder = reportedFolder;
        if (reportedFolder is not "")
        {
            folder = DataFolder.Find(sources.Server, files) ?? reportedFolder;
        }

        if (folder is null)
        {
            return null;
        }

        // The Raft folder can have a volume of its own.
        string? name = DataFolder.FindMount(sources.Server, $"{folder}/raft")?.Text("name");
        JsonElement volume = sources
            .Workload.PodSpec()
            .Items("volumes")
            .FirstOrDefault(candidate => candidate.Text("name") == name);
        bool isPersistent =
            name is not null && (set.Workload.ClaimTemplates.Contains(name) || !WorkloadReader.IsTemporary(volume));
        bool isRelativePath = folder.Length > 0 && !folder.StartsWith('/');
        return isPersistent || isRelativePath ? null : folder;
    }

    [GeneratedRegex(@"^[ \t]*(#|//).*", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"/[\w./-]+", RegexOptions.CultureInvariant)]
    private static partial Regex FilePath();

    [GeneratedRegex("""-retry-join(=|\s+)["']?(?<address>[^\s"'\\]+)""", RegexOptions.CultureInvariant)]
    private static partial Regex JoinOption();

    // In JSON, in HCL, and escaped in a script.
    [GeneratedRegex(
        """retry_join\\?"?\s*[=:]\s*\[(\s*\\?"(?<address>[^"\\]+)\\?"\s*,?)+""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex JoinSetting();

    [GeneratedRegex(@"\$(\((?<name>\w+)\)|\{(?<name>\w+)\}|(?<name>\w+))", RegexOptions.CultureInvariant)]
    private static partial Regex Variable();
}
