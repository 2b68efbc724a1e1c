using System.Security.Cryptography;
using System.Text;

namespace ConsulPets.Security;

/// <summary>
/// The tokens that the module has revoked in a set. A hash of the secret identifies a token, because a leader that
/// creates the token in its settings again gives it another accessor ID.
/// </summary>
/// <param name="AccessorsByHash">The accessor ID that each token had. Empty text if it had none anymore.</param>
internal sealed record RevokedTokens(IReadOnlyDictionary<string, string> AccessorsByHash)
{
    public static readonly RevokedTokens None = new(new Dictionary<string, string>());

    /// <summary>The hash of the management token that the last rotation has created.</summary>
    public string? Successor { get; init; }

    public bool IsEmpty => AccessorsByHash.Count == 0;

    public static string Hash(string secret) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    public bool Contains(string secret) => AccessorsByHash.ContainsKey(Hash(secret));
}
