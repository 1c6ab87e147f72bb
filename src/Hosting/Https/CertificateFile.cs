using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Pipeline.Hosting.Https;

/// <summary>
/// A server certificate from Kestrel's settings, as PEM with a key or as PKCS #12. It is reloaded when its files
/// change, and new connections then use the new certificate.
/// </summary>
/// <param name="settings">An endpoint's <c>Certificate</c> section, or a child of <c>Kestrel:Certificates</c>.</param>
/// <param name="folder">The base directory for relative paths.</param>
sealed class CertificateFile(IConfigurationSection settings, string folder, TimeProvider clock, ILogger log)
{
    /// <summary>
    /// How often the files' contents are checked for changes. Modification times are unreliable, because the symbolic
    /// links that Kubernetes creates keep their old times.
    /// </summary>
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    readonly Lock _sync = new();
    readonly string _path = Path.Combine(folder, settings["Path"]!);
    readonly string? _keyPath = settings["KeyPath"] is { Length: > 0 } key ? Path.Combine(folder, key) : null;
    byte[] _lastHash = [];
    long? _checkedAt;
    SslStreamCertificateContext? _current;
    string? _lastError;

    /// <summary>Returns the last certificate that loaded successfully, or null if none has.</summary>
    public SslStreamCertificateContext? GetCurrent()
    {
        lock (_sync)
        {
            if (_checkedAt is { } checkedAt && clock.GetElapsedTime(checkedAt) < CheckInterval)
                return _current;
            _checkedAt = clock.GetTimestamp();
            try
            {
                var hash = SHA256.HashData([
                    .. File.ReadAllBytes(_path),
                    .. _keyPath is null ? [] : File.ReadAllBytes(_keyPath),
                ]);
                if (hash.AsSpan().SequenceEqual(_lastHash))
                    return _current;
                _lastHash = hash;
                var isReplacement = _current is not null;
                _current = Load();
                _lastError = null;
                if (isReplacement)
                    log.CertificateReplaced(_path, _current.TargetCertificate.NotAfter);
            }
            catch (Exception e) when (IsLoadError(e))
            {
                // Keep the previous certificate. The new certificate's key file may not have been written yet.
                if (_lastError != e.Message)
                    log.CertificateLoadFailed(settings.Path, _lastError = e.Message);
            }
            return _current;
        }
    }

    /// <summary>Returns an error message if the certificate can't be loaded, or null if it can.</summary>
    public string? Validate()
    {
        try
        {
            Load();
            return null;
        }
        catch (Exception e) when (IsLoadError(e))
        {
            return $"{settings.Path}: {e.Message}";
        }
    }

    /// <summary>An <see cref="ArgumentException"/> means that the key belongs to another certificate.</summary>
    static bool IsLoadError(Exception e) =>
        e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException;

    SslStreamCertificateContext Load()
    {
        var chain = new X509Certificate2Collection();
        X509Certificate2 certificate;
        if (X509Certificate2.GetCertContentType(File.ReadAllBytes(_path)) == X509ContentType.Pkcs12)
        {
            chain = X509CertificateLoader.LoadPkcs12CollectionFromFile(_path, settings["Password"]);
            certificate = chain.FirstOrDefault(c => c.HasPrivateKey)
                ?? throw new CryptographicException("The certificate has no private key.");
        }
        else
        {
            chain.ImportFromPemFile(_path);
            certificate = settings["Password"] is { Length: > 0 } password
                ? X509Certificate2.CreateFromEncryptedPemFile(_path, password, _keyPath)
                : X509Certificate2.CreateFromPemFile(_path, _keyPath);
            // TLS on Windows doesn't support ephemeral (in-memory) keys.
            if (OperatingSystem.IsWindows())
                certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        }
        return SslStreamCertificateContext.Create(certificate, chain, offline: true);
    }
}
