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
    /// How often the files' contents are compared. Modification times are unreliable, because the symbolic links that
    /// Kubernetes creates keep their old times.
    /// </summary>
    static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    readonly Lock _reading = new();
    readonly string _path = Path.Combine(folder, settings["Path"]!);
    readonly string? _keyPath = settings["KeyPath"] is { Length: > 0 } key ? Path.Combine(folder, key) : null;
    byte[] _seen = [];
    long? _looked;
    SslStreamCertificateContext? _current;
    string? _problem;

    /// <summary>Returns the last certificate that loaded successfully, or null if none has.</summary>
    public SslStreamCertificateContext? Current()
    {
        lock (_reading)
        {
            if (_looked is { } at && clock.GetElapsedTime(at) < LookInterval)
                return _current;
            _looked = clock.GetTimestamp();
            try
            {
                var bytes = SHA256.HashData([
                    .. File.ReadAllBytes(_path),
                    .. _keyPath is null ? [] : File.ReadAllBytes(_keyPath),
                ]);
                if (bytes.AsSpan().SequenceEqual(_seen))
                    return _current;
                _seen = bytes;
                var replaces = _current is not null;
                _current = Read();
                _problem = null;
                if (replaces)
                    log.CertificateReplaced(_path, _current.TargetCertificate.NotAfter);
            }
            catch (Exception e) when (IsUnreadable(e))
            {
                // Keep the previous certificate. The new key file may be written a moment after the certificate.
                if (_problem != e.Message)
                    log.CertificateNotRead(settings.Path, _problem = e.Message);
            }
            return _current;
        }
    }

    /// <summary>Returns an error message if the certificate can't be loaded, or null if it can.</summary>
    public string? Error()
    {
        try
        {
            Read();
            return null;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            return $"{settings.Path}: {e.Message}";
        }
    }

    /// <summary>An <see cref="ArgumentException"/> means that the key belongs to another certificate.</summary>
    static bool IsUnreadable(Exception e) =>
        e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException;

    SslStreamCertificateContext Read()
    {
        var chain = new X509Certificate2Collection();
        X509Certificate2 own;
        if (X509Certificate2.GetCertContentType(File.ReadAllBytes(_path)) == X509ContentType.Pkcs12)
        {
            chain = X509CertificateLoader.LoadPkcs12CollectionFromFile(_path, settings["Password"]);
            own = chain.FirstOrDefault(c => c.HasPrivateKey)
                ?? throw new CryptographicException("The certificate has no private key.");
        }
        else
        {
            chain.ImportFromPemFile(_path);
            own = settings["Password"] is { Length: > 0 } password
                ? X509Certificate2.CreateFromEncryptedPemFile(_path, password, _keyPath)
                : X509Certificate2.CreateFromPemFile(_path, _keyPath);
            // TLS on Windows doesn't support ephemeral (in-memory) keys.
            if (OperatingSystem.IsWindows())
                own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
        }
        return SslStreamCertificateContext.Create(own, chain, offline: true);
    }
}
