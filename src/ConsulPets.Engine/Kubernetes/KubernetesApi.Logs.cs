using System.Runtime.CompilerServices;

namespace ConsulPets.Engine.Kubernetes;

internal sealed partial class KubernetesApi
{
    /// <summary>Returns the lines of a container's log.</summary>
    /// <param name="options">The parameters of the request, for example <c>follow</c>.</param>
    public async IAsyncEnumerable<string> ReadLogAsync(
        string namespaceName,
        string pod,
        (string Name, string? Value)[] options,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using HttpResponseMessage response = await SendAsync(
            HttpMethod.Get,
            $"{KubernetesResource.Pods.Path(namespaceName, pod)}/log{BuildQuery(options)}",
            null,
            cancellationToken
        );
        if (!response.IsSuccessStatusCode)
        {
            await ReadAsync(new KubernetesCall("get", "pods/log", namespaceName, pod), response, cancellationToken);
        }

        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            yield return line;
        }
    }
}
