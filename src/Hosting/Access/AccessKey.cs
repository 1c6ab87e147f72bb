using System.Buffers.Text;
using System.Security.Cryptography;

namespace Pipeline.Hosting.Access;

/// <summary>A stored API key. The hosts have only its hash, not its secret.</summary>
/// <param name="Id">The public part of the key.</param>
/// <param name="Role">A role or a list of scopes, in the format of <see cref="Rights.TryRead"/>.</param>
sealed record AccessKey(
    string Id,
    byte[] Hash,
    string Name,
    string Role,
    string? Tenant,
    string? UserId,
    string? ProjectId,
    DateTime? ExpiresAt
)
{
    /// <summary>The caller that this key authenticates. An unknown role grants no scopes.</summary>
    public Caller Caller { get; internal init; } =
        new($"{Name} ({Id})", Rights.TryRead(Role, out var scopes) ? scopes : Scope.None, Tenant, UserId, ProjectId);
}

/// <summary>
/// A generated API key, which consists of <c>plk_</c>, the public id and 32 random bytes. With that much entropy, a
/// slow password hash is unnecessary.
/// </summary>
/// <param name="Text">The full key. It is shown once and never stored.</param>
sealed record NewKeyText(string Id, string Text, byte[] Hash)
{
    const string Prefix = "plk_";

    const int IdLength = 12,
        SecretBytes = 32,
        TextLength = 60;

    public static NewKeyText Make() => Make(NewId());

    internal static string NewId() => RandomNumberGenerator.GetHexString(IdLength, lowercase: true);

    internal static NewKeyText Make(string id)
    {
        var text = $"{Prefix}{id}_{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes))}";
        return new NewKeyText(id, text, HashOf(text));
    }

    public static bool IsKey(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the key's public id, or null if the text doesn't have the format of a key.</summary>
    public static string? IdOf(string text) =>
        IsKey(text) && text.Length == TextLength && text[Prefix.Length + IdLength] == '_'
            ? text.Substring(Prefix.Length, IdLength)
            : null;

    public static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
