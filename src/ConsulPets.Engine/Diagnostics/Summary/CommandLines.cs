using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Finds the settings in the command of a container, and hides those that can be secret.</summary>
internal static partial class CommandLines
{
    private const string UnknownArgument = "-unknown-argument";
    private const string OptionName = @"(?<name>--?[a-z][\w-]{2,}|-ui)";
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private static readonly string[] Actions =
    [
        "startupProbe",
        "readinessProbe",
        "livenessProbe",
        "lifecycle.postStart",
        "lifecycle.preStop",
    ];

    public static IEnumerable<Setting> Read(JsonElement container) =>
        Read([.. container.Texts("command"), .. container.Texts("args")]);

    /// <summary>Returns the options, and the variables that a shell script sets.</summary>
    public static IEnumerable<Setting> Read(string[] words)
    {
        var settings = new List<Setting>();
        bool isAfterAgent = false;
        for (int index = 0; index < words.Length; index++)
        {
            // Without a shell, a value needs no quotation marks.
            Match option = WholeOptionPattern().Match(words[index]);
            string name = option.Groups["name"].Value;
            if (option.Groups["value"].Success)
            {
                settings.AddRange(SettingReader.ReadText(name, option.Groups["value"].Value));
            }
            else if (option.Success && words.ElementAtOrDefault(index + 1) is [not '-', ..] value)
            {
                settings.AddRange(SettingReader.ReadText(name, value));
                index++;
            }
            else if (option.Success || isAfterAgent)
            {
                settings.Add(ReadSwitch(words[index], isAfterAgent));
            }
            else
            {
                settings.AddRange(ReadScript(words[index]));
                isAfterAgent = words[index] == "agent";
            }
        }

        return settings;
    }

    /// <summary>
    /// Hides what can be secret in the commands of an object: the values of Consul's options, and each argument of
    /// another program.
    /// </summary>
    /// <param name="consulContainers">The names of the containers that run a program of Consul.</param>
    public static void Hide(JsonNode? node, IReadOnlySet<string> consulContainers)
    {
        if (node is JsonObject container && container.ContainsKey("image") && container["name"] is { } name)
        {
            bool isConsul = consulContainers.Contains($"{name}");
            HideCommand(container, isConsul);
            foreach (JsonObject action in Actions.SelectMany(container.ObjectsAt))
            {
                HideCommand(action["exec"] as JsonObject ?? [], isConsul);
                if (!isConsul && action["httpGet"] is JsonObject request)
                {
                    request["path"] = SecretPatterns.Hidden;
                }
            }

            return;
        }

        IEnumerable<JsonNode?> children = node is JsonObject map
            ? map.Select(static field => field.Value)
            : node as JsonArray ?? [];
        foreach (JsonNode? child in children)
        {
            Hide(child, consulContainers);
        }
    }

    private static void HideCommand(JsonObject action, bool isConsul)
    {
        JsonNode[] arguments =
        [
            .. (action["command"] as JsonArray ?? []).OfType<JsonNode>(),
            .. (action["args"] as JsonArray ?? []).OfType<JsonNode>(),
        ];
        string[] hiddenValues =
        [
            .. Read([.. arguments.Select(static argument => $"{argument}")])
                .Where(static setting => !setting.IsVisible)
                .Select(static setting => setting.Value!)
                .OrderByDescending(static value => value.Length),
        ];
        foreach (JsonNode argument in arguments)
        {
            string text = isConsul ? $"{argument}" : SecretPatterns.Hidden;
            foreach (string value in hiddenValues)
            {
                text = Regex.Replace(text, $@"(?<![\w\[-]){Regex.Escape(value)}(?![\w-])", SecretPatterns.Hidden);
            }

            argument.ReplaceWith(JsonValue.Create(text));
        }
    }

    private static IEnumerable<Setting> ReadScript(string script)
    {
        Match agent = AgentCommandPattern().Match(script);
        foreach (Match option in OptionPattern().Matches(script))
        {
            string name = option.Groups["name"].Value;
            bool isOfAgent = agent.Success && option.Index > agent.Index && option.Index < agent.Index + agent.Length;
            IEnumerable<Setting> settings = option.Groups["value"].Success
                ? SettingReader.ReadText(name, option.Groups["value"].Value)
                : [ReadSwitch(name, isOfAgent && name.StartsWith('-'))];
            foreach (Setting setting in settings)
            {
                yield return setting;
            }
        }
    }

    // An argument that the agent does not know can be a misplaced secret, which the agent then logs.
    private static Setting ReadSwitch(string word, bool isOfAgent) =>
        isOfAgent && !AgentSwitchPattern().IsMatch(word) ? new Setting(UnknownArgument, word) : new Setting(word, null);

    [GeneratedRegex(@"(consul|\.sh)\s+agent(\\\n|[^\n;&|])*", Options)]
    private static partial Regex AgentCommandPattern();

    [GeneratedRegex(
        @"\A--?(server|bootstrap|dev|ui|rejoin|syslog|log-json|non-voting-server|read-replica|(en|dis)able-[a-z-]+)\z",
        Options
    )]
    private static partial Regex AgentSwitchPattern();

    [GeneratedRegex($@"\A{OptionName}(=(?<value>.*))?\z", Options | RegexOptions.Singleline)]
    private static partial Regex WholeOptionPattern();

    [GeneratedRegex(
        $"""(?<![^\s;])({OptionName}(=|[ \t]+(?![-\\\s;|&><])|(?!\S))|(?<name>[A-Z_][A-Z0-9_]+)=)"""
            + """("(?<value>(\\.|[^"\\])*)"|'(?<value>[^']*)'|(?<value>[^\s;]+))?""",
        Options
    )]
    private static partial Regex OptionPattern();
}
