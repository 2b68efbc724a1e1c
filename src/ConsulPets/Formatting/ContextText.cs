using System.Collections.Concurrent;
using System.ComponentModel;
using System.Management.Automation;

namespace ConsulPets.Formatting;

/// <summary>Names the context of a result in module/ConsulPets.Format.ps1xml, unless it is the current one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ContextText
{
    // A view reads no file, so the commands report the current context of each kubeconfig.
    private static readonly ConcurrentDictionary<string, string?> CurrentContexts = new();

    /// <summary>Returns the context. Empty if the result has none, or the current one.</summary>
    public static string Name(PSObject result)
    {
        ArgumentNullException.ThrowIfNull(result);
        string context = $"{result.Properties[nameof(ClusterObject.Context)]?.Value}";
        string kubeConfig = $"{result.Properties[nameof(ClusterObject.KubeConfig)]?.Value}";
        return context == CurrentContexts.GetValueOrDefault(kubeConfig) ? string.Empty : PlainText.Sanitize(context);
    }

    /// <summary>Returns the heading of a group, with the context.</summary>
    public static string Append(string heading, PSObject result) =>
        Name(result) is { Length: > 0 } context ? $"{heading}, context {context}" : heading;

    internal static void SetCurrent(string? kubeConfig, string? context) =>
        CurrentContexts[kubeConfig ?? string.Empty] = context;
}
