using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Applies the policy for credential plugins in kubectl's preferences (kubectl, pkg/kuberc). Unlike kubectl, it ignores
/// a missing or broken file that says nothing about plugins.
/// </summary>
internal static partial class KubeRC
{
    /// <summary>Throws if the user's kuberc file does not allow a plugin.</summary>
    /// <param name="command">The name or the full path of the plugin.</param>
    /// <exception cref="ConsulPetsException">CredentialPluginNotAllowed.</exception>
    public static void RequireAllowed(string command, string? context)
    {
        if (FindFile() is not { } file)
        {
            return;
        }

        string correction = $"Correct the settings for credential plugins in '{file}', then retry.";
        PluginPolicy? policy;
        try
        {
            policy = Read(file);
        }
        catch (InvalidTextException)
        {
            // The file can contain a policy that forbids the plugin.
            throw CreateError($"'{file}' is not valid UTF-8 text", $"Save '{file}' as UTF-8, then retry.");
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            // kubectl continues without preferences, unless the user has named the file.
            if (UserFile.FromVariable("KUBERC") is null)
            {
                return;
            }

            throw CreateError($"'{file}' cannot be used: {exception.Message.TrimEnd('.')}", correction);
        }

        if (policy?.FindProblem() is { } problem)
        {
            throw CreateError($"'{file}' is not valid: {problem}", correction);
        }

        if (policy is null || policy.Allows(command, FindProgram))
        {
            return;
        }

        string entry = $"'- command: {FindProgram(command) ?? command}' to credentialPluginAllowlist";
        string change = policy.HasAllowlist ? $"add {entry}" : $"set the policy to Allowlist, and add {entry}";
        throw CreateError(
            $"'{file}' does not allow it: credentialPluginPolicy is {policy.Name}",
            $"If you trust the plugin, {change} in that file. Otherwise, use -Context to choose another account."
        );

        ConsulPetsException CreateError(string reason, string action) =>
            new(
                ErrorId.CredentialPluginNotAllowed,
                $"The credential plugin '{command}' of context '{context}' cannot run, because {reason}.",
                action,
                context
            )
            {
                EndsCommand = true,
            };
    }

    private static string? FindProgram(string command) =>
        CredentialPlugin.Find(command) is { } path ? Path.GetFullPath(path) : null;

    private static string? FindFile()
    {
        string? feature = Environment.GetEnvironmentVariable("KUBECTL_KUBERC");
        bool isOff = Environment.GetEnvironmentVariable("KUBERC") == "off";
        if (isOff || string.Equals(feature, "false", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        string folder = Path.GetDirectoryName(KubeConfigFiles.FindInHome(OperatingSystem.IsWindows())[0])!;
        string file = UserFile.FromVariable("KUBERC") ?? Path.Combine(folder, "kuberc");
        return File.Exists(file) ? file : null;
    }

    // The first document that kubectl can decode counts.
    private static PluginPolicy? Read(string file)
    {
        string text = UserFile.ReadText(file);
        if (!PluginSetting().IsMatch(text))
        {
            return null;
        }

        return DocumentSeparator().Split(text).Select(Decode).FirstOrDefault(static policy => policy is not null)
            ?? throw new IOException("it has no valid document of the kind Preference");
    }

    private static PluginPolicy? Decode(string document)
    {
        try
        {
            var parser = new LimitedParser(
                document,
                static (_, problem) => new YamlException(problem),
                static problem => new YamlException(problem)
            );

            // Unlike the reader for kubeconfig files, this one accepts a repeated key, as kubectl does here.
            Dictionary<object, object?> root = AsMapping(new Deserializer().Deserialize(parser));
            return (GetText(root, "apiVersion"), GetText(root, "kind")) switch
            {
                ("kubectl.config.k8s.io/v1alpha1", "Preference") => new PluginPolicy(string.Empty, null),
                ("kubectl.config.k8s.io/v1beta1", "Preference") => new PluginPolicy(
                    GetText(root, "credentialPluginPolicy"),
                    As<List<object?>>(Find(root, "credentialPluginAllowlist"))?.ConvertAll(GetCommand)
                ),
                _ => null,
            };
        }
        catch (Exception exception) when (exception is YamlException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    // Kubernetes 1.36 has renamed the field 'name' to 'command'.
    private static string GetCommand(object? entry)
    {
        Dictionary<object, object?> fields = AsMapping(entry);
        string[] commands = [GetText(fields, "command"), GetText(fields, "name")];
        return commands.Except([string.Empty]).ToArray() switch
        {
            [] => string.Empty,
            [string command] => command,
            _ => throw new YamlException("The name and the command differ."),
        };
    }

    // The key "<<" merges other mappings.
    private static object? Find(Dictionary<object, object?> fields, string key)
    {
        if (fields.TryGetValue(key, out object? value) || fields.GetValueOrDefault("<<") is not { } merged)
        {
            return value;
        }

        List<object?> mappings = merged as List<object?> ?? [merged];
        return mappings
            .Select(mapping => Find(AsMapping(mapping), key))
            .FirstOrDefault(static item => item is not null);
    }

    private static string GetText(Dictionary<object, object?> fields, string key) =>
        As<string>(Find(fields, key)) ?? string.Empty;

    private static Dictionary<object, object?> AsMapping(object? value) => As<Dictionary<object, object?>>(value) ?? [];

    private static T? As<T>(object? value)
        where T : class => value is null or T ? (T?)value : throw new YamlException("A value has the wrong type.");

    [GeneratedRegex("^---.*", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex DocumentSeparator();

    [GeneratedRegex(@"^(?!\s*#).*credentialPlugin", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex PluginSetting();
}
