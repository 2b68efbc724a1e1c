namespace ConsulPets.Engine.Kubernetes;

internal static class HttpRequests
{
    /// <summary>
    /// Returns a request with the same method, version, headers, and content. A request can be sent only once.
    /// </summary>
    public static HttpRequestMessage CopyFor(this HttpRequestMessage request, Uri? address)
    {
        var copy = new HttpRequestMessage(request.Method, address)
        {
            Content = request.Content,
            Version = request.Version,
        };
        foreach ((string name, System.Net.Http.Headers.HeaderStringValues values) in request.Headers.NonValidated)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        return copy;
    }
}
