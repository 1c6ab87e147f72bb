using System.Security.Cryptography;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// Encrypts the records of dead letters with AES-256-GCM (NIST SP 800-38D) if a key is configured. The dead letter's
/// position is authenticated too, so bytes can't be copied from one row to another.
/// </summary>
sealed class DeadLetterCipher
{
    /// <summary>Encrypts nothing, and can read only unencrypted rows.</summary>
    public static readonly DeadLetterCipher None = new(new DeadLetterKeyOptions());

    const int NonceBytes = 12,
        TagBytes = 16,
        KeyBytes = 32;

    internal const string KeyPart = "key",
        ValuePart = "value";

    /// <summary>SQL for the bytes that encryption adds to a value: the nonce before it and the tag after it.</summary>
    internal const string OverheadBytesSql = "CASE WHEN sealed_by IS NULL THEN 0 ELSE 28 END";

    readonly Dictionary<string, byte[]> _keys = new(StringComparer.Ordinal);

    public DeadLetterCipher(DeadLetterKeyOptions options)
    {
        foreach (var key in options.DeadLetterKeys)
        {
            if (SecretKey.Read(key.Key, key.KeyFile, out var secret) is { } error)
                throw new InvalidOperationException(
                    $"{DeadLetterKeyOptions.Section}:{nameof(options.DeadLetterKeys)}: {key.Id} {error}"
                );
            _keys[key.Id] = HKDF.DeriveKey(
                HashAlgorithmName.SHA256,
                secret,
                KeyBytes,
                info: "dead letters"u8.ToArray()
            );
            KeyId ??= key.Id;
        }
    }

    /// <summary>The id of the key that encrypts. Null if encryption is off.</summary>
    public string? KeyId { get; }

    internal static string HeaderPart(int index) => $"header {index}";

    /// <param name="part">Identifies the part of the record: its key, its value or a header.</param>
    internal byte[]? Encrypt(DeadLetterPosition position, string part, byte[]? bytes) =>
        Encrypt(KeyId, position, part, bytes);

    /// <summary>Encrypts a part with the specified key. All parts of a row must use the same key.</summary>
    internal byte[]? Encrypt(string? keyId, DeadLetterPosition position, string part, byte[]? bytes)
    {
        if (keyId is null || bytes is null)
            return bytes;
        var encrypted = new byte[bytes.Length + NonceBytes + TagBytes];
        var nonce = encrypted.AsSpan(0, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        using var aes = new AesGcm(_keys[keyId], TagBytes);
        aes.Encrypt(
            nonce,
            bytes,
            encrypted.AsSpan(NonceBytes, bytes.Length),
            encrypted.AsSpan(NonceBytes + bytes.Length),
            AssociatedData(position, part)
        );
        return encrypted;
    }

    /// <param name="keyId">The row's key id. Null if the row is not encrypted.</param>
    /// <exception cref="DecryptionException">The key is missing or wrong.</exception>
    internal byte[]? Decrypt(string? keyId, DeadLetterPosition position, string part, byte[]? bytes)
    {
        if (keyId is null || bytes is null)
            return bytes;
        if (!_keys.TryGetValue(keyId, out var key))
            throw new DecryptionException(
                $"The dead letter is encrypted with the key {keyId}. Add that key to "
                    + $"{DeadLetterKeyOptions.Section}:{nameof(DeadLetterKeyOptions.DeadLetterKeys)}."
            );
        try
        {
            var ciphertext = bytes.AsSpan(NonceBytes..^TagBytes);
            var decrypted = new byte[ciphertext.Length];
            using var aes = new AesGcm(key, TagBytes);
            aes.Decrypt(
                bytes.AsSpan(0, NonceBytes),
                ciphertext,
                bytes.AsSpan(^TagBytes..),
                decrypted,
                AssociatedData(position, part)
            );
            return decrypted;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new DecryptionException(
                $"The dead letter cannot be decrypted with the key {keyId}. "
                    + "Either a different key had this id, or the stored bytes were changed."
            );
        }
    }

    static byte[] AssociatedData(DeadLetterPosition position, string part) =>
        Encoding.UTF8.GetBytes(
            $"{position.Consumer}\0{position.TopicId}\0{position.Partition}\0{position.Offset}\0{part}"
        );
}

/// <summary>A dead letter is encrypted, and this process cannot decrypt it.</summary>
sealed class DecryptionException(string message) : Exception(message);
