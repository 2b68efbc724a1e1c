namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// A bearer token in a file that another program refreshes. Each request reads it again, so a new token takes effect at
/// once. If the file cannot be read, for example while it is replaced, the previous token is used.
/// </summary>
internal sealed class TokenFile(string path)
{
    private volatile string? lastToken;

    public async Task<string> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            string token = (await Task.Run(() => UserFile.ReadText(path), cancellationToken)).Trim();
            if (token.Length > 0 && !token.Any(char.IsControl))
            {
                lastToken = token;
            }
            else if (lastToken is null)
            {
                throw new IOException($"The token file '{path}' must contain one line.");
            }
        }
        catch (Exception exception)
            when (lastToken is not null && exception is IOException or UnauthorizedAccessException)
        {
            // The previous token can still be valid. If not, the API server reports it.
        }
        catch (InvalidTextException exception)
        {
            throw new IOException($"Cannot read the token file '{path}'. {exception.Message}", exception);
        }

        return lastToken!;
    }
}
