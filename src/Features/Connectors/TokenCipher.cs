using System.Security.Cryptography;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Features.Connectors;

/// <param name="Bytes">Null if the token is in the configuration.</param>
sealed record StoredToken(string KeyId, byte[]? Bytes);

/// <summary>
/// Encrypts tokens with AES-256-GCM. The key is the first dead letter key, or else one that is generated into a file,
/// so neither the database nor a backup reveals a token. The URL is authenticated too, so changing it in the database
/// doesn't send the token elsewhere.
/// </summary>
sealed class TokenCipher(ConnectorOptions options, DeadLetterKeyOptions privacy)
{
    public const string NoKey = "no_encryption_key",
        Unreadable = "token_unreadable",
        UnreadableMessage =
            "No running Ingest has the key that encrypted the token, as happens after a restore on another machine. "
            + "Set the token again with pipeline connect.";

    const int NonceBytes = 12,
        TagBytes = 16,
        KeyBytes = 32;

    readonly List<Key> _configured =
    [
        .. privacy.DeadLetterKeys.Select(k =>
            SecretKey.Read(k.Key, k.KeyFile, out var secret) is { } error
                ? throw new InvalidOperationException($"The key {k.Id} {error}")
                : Key.Derive(secret)
        ),
    ];

    readonly string _keyFile = string.IsNullOrEmpty(options.KeyFile)
        ? Path.Combine(
            Environment.GetFolderPath(
                Environment.SpecialFolder.LocalApplicationData,
                Environment.SpecialFolderOption.DoNotVerify
            ),
            "pipeline",
            "connector.key"
        )
        : Path.GetFullPath(options.KeyFile);

    /// <summary>The first one encrypts.</summary>
    public IEnumerable<string> KeyIds => Keys().Select(k => k.Id);

    /// <exception cref="ToolException">There is no key, and none can be created.</exception>
    public StoredToken Encrypt(ConnectorDefinition connector, string token)
    {
        var key = Keys().FirstOrDefault() ?? CreateKey();
        var text = Encoding.UTF8.GetBytes(token);
        var bytes = new byte[NonceBytes + text.Length + TagBytes];
        RandomNumberGenerator.Fill(bytes.AsSpan(..NonceBytes));
        using var aes = new AesGcm(key.Bytes, TagBytes);
        aes.Encrypt(
            bytes.AsSpan(..NonceBytes),
            text,
            bytes.AsSpan(NonceBytes..^TagBytes),
            bytes.AsSpan(^TagBytes..),
            AssociatedData(connector)
        );
        return new StoredToken(key.Id, bytes);
    }

    /// <exception cref="ToolException">The key is missing, or the row was changed.</exception>
    public string Decrypt(ConnectorDefinition connector, StoredToken token)
    {
        if (
            token.Bytes is not { Length: > NonceBytes + TagBytes } bytes
            || Keys().FirstOrDefault(k => k.Id == token.KeyId) is not { } key
        )
            throw new ToolException(Unreadable, UnreadableMessage);
        try
        {
            var text = new byte[bytes.Length - NonceBytes - TagBytes];
            using var aes = new AesGcm(key.Bytes, TagBytes);
            aes.Decrypt(
                bytes.AsSpan(..NonceBytes),
                bytes.AsSpan(NonceBytes..^TagBytes),
                bytes.AsSpan(^TagBytes..),
                text,
                AssociatedData(connector)
            );
            return Encoding.UTF8.GetString(text);
        }
        catch (CryptographicException)
        {
            throw new ToolException(
                Unreadable,
                "The connector was changed directly in the database. Set the token again with pipeline connect."
            );
        }
    }

    static byte[] AssociatedData(ConnectorDefinition connector) =>
        Encoding.UTF8.GetBytes($"{connector.Tenant}\0{connector.Name}\0{connector.Url}");

    /// <summary>The file is read each time, because another Ingest may have created it.</summary>
    IEnumerable<Key> Keys() => ReadKeyFile() is { } key ? [.. _configured, key] : _configured;

    Key? ReadKeyFile()
    {
        try
        {
            return File.Exists(_keyFile) && File.ReadAllText(_keyFile).Trim() is { Length: >= KeyBytes } text
                ? Key.Derive(Encoding.UTF8.GetBytes(text))
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    Key CreateKey()
    {
        var reason = $"it must be readable and contain at least {KeyBytes} characters";
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_keyFile)!);
            var create = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
                create.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var file = new FileStream(_keyFile, create);
            file.Write(Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(KeyBytes * 2)));
            file.Flush(flushToDisk: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another request may have just created it.
            reason = File.Exists(_keyFile) ? reason : e.Message.TrimEnd('.');
        }
        return ReadKeyFile()
            ?? throw new ToolException(
                NoKey,
                $"Ingest can't encrypt the token with the key in {_keyFile}: {reason}. "
                    + $"Set {ConnectorOptions.Section}:{nameof(options.KeyFile)} to a path that Ingest can write."
            );
    }

    sealed class Key(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        /// <summary>A fingerprint, so that two machines never have different keys with one id.</summary>
        public string Id { get; } = Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(..8));

        public static Key Derive(byte[] secret) =>
            new(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, KeyBytes, info: "connector tokens"u8.ToArray()));
    }
}
