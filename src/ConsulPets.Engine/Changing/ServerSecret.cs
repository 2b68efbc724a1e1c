using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>A Secret with keys or certificates of a set's servers.</summary>
internal sealed class ServerSecret(KubernetesApi api, string namespaceName, string name)
{
    public string Path => $"{namespaceName}/{name}";

    public Task<JsonElement?> FindAsync(CancellationToken cancellationToken) =>
        api.FindAsync(KubernetesResource.Secrets, namespaceName, name, cancellationToken);

    /// <summary>
    /// Throws an exception if another tool writes the Secret from its own source, because it would undo a rotation.
    /// </summary>
    /// <exception cref="ConsulPetsException">SecretIsManaged, KubernetesForbidden.</exception>
    public async Task CheckManagerAsync(CancellationToken cancellationToken)
    {
        JsonElement secret = await FindAsync(cancellationToken) ?? default;
        await CheckManagerAsync(api, secret, KubernetesResource.Secrets.Kind, cancellationToken);
    }

    /// <inheritdoc cref="CheckManagerAsync(CancellationToken)"/>
    /// <param name="json">The Secret or ConfigMap. Undefined if it is missing.</param>
    public static async Task CheckManagerAsync(
        KubernetesApi api,
        JsonElement json,
        string kind,
        CancellationToken cancellationToken
    )
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            return;
        }

        string path = $"{json.Namespace()}/{json.Name()}";
        ManagingTool? tool = ManagingTool.Identify(json);
        if (tool is null)
        {
            Result<GitOpsController> lookup = await new GitOpsReader(api).FindAsync(kind, json, cancellationToken);
            if (lookup.TryGet(out GitOpsController? controller, out _) && controller.Mode == SyncMode.Automatic)
            {
                tool = ManagingTool.Identify(controller);
            }
        }

        if (tool is not null)
        {
            throw new ConsulPetsException(
                ErrorId.SecretIsManaged,
                $"Cannot change the {kind} '{path}', because it belongs to {tool.Name}, and {tool.Effect}.",
                "Rotate the key, token, or certificate with that tool, or in the configuration that the tool applies.",
                path
            );
        }
    }

    public static ConsulPetsException CreateChangedError(string path) =>
        new(
            ErrorId.PetSetChanged,
            $"Another client has changed the Secret '{path}' while the command ran.",
            "Run the command again. It continues where it stopped.",
            path
        );

    /// <summary>Like <see cref="TryChangeAsync"/>, for a caller that does not read the Secret again.</summary>
    public async Task ChangeAsync(
        string resourceVersion,
        IReadOnlyDictionary<string, string?> data,
        CancellationToken cancellationToken
    )
    {
        if (!await TryChangeAsync(resourceVersion, data, cancellationToken))
        {
            throw CreateChangedError(Path);
        }
    }

    /// <param name="resourceVersion">The resource version that was read.</param>
    /// <param name="data">The new values of entries, or null to remove an entry.</param>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public Task<bool> TryChangeAsync(
        string resourceVersion,
        IReadOnlyDictionary<string, string?> data,
        CancellationToken cancellationToken,
        JsonObject? annotations = null
    ) =>
        api.TryMergeAsync(
            KubernetesResource.Secrets,
            namespaceName,
            name,
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["resourceVersion"] = resourceVersion,
                    ["annotations"] = annotations ?? [],
                },
                ["data"] = SecretData.Encode(data),
            },
            cancellationToken
        );
}
