using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Pipeline.Contracts.Tls;

/// <summary>
/// Private certificate authorities (CAs) that replace the system trust store for validating a server's certificate.
/// Revocation isn't checked, because private CAs rarely support it.
/// </summary>
sealed class Authorities
{
    readonly X509Certificate2Collection _certificates;
    readonly string _settingName;

    Authorities(X509Certificate2Collection certificates, string setting) =>
        (_certificates, _settingName) = (certificates, setting);

    /// <param name="file">The path of a PEM file with the CA certificates.</param>
    /// <param name="setting">The name of the setting that specifies the file, for error messages.</param>
    /// <exception cref="InvalidOperationException">The file cannot be read, or holds no certificate.</exception>
    public static Authorities Read(string file, string setting)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new InvalidOperationException($"{setting} cannot be read: {e.Message}", e);
        }
        return certificates.Count > 0
            ? new Authorities(certificates, setting)
            : throw new InvalidOperationException($"{setting}: {file} contains no PEM certificate.");
    }

    /// <summary>Returns an error message for a CA file, or null if it is valid or the path is empty.</summary>
    public static string? Error(string file, string setting)
    {
        try
        {
            if (file.Length > 0)
                Read(file, setting);
            return null;
        }
        catch (InvalidOperationException e)
        {
            return e.Message;
        }
    }

    /// <summary>Accepts a certificate that one of these CAs signed and that matches the server's host name.</summary>
    /// <exception cref="AuthenticationException">The certificate is invalid. The message gives the reason.</exception>
    public bool Check(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 serverCertificate || chain is null)
            throw new AuthenticationException("The server has no certificate.");
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            throw new AuthenticationException(
                $"The server's certificate was issued for a different host name ({serverCertificate.Subject})."
            );
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(_certificates);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        return chain.Build(serverCertificate)
            ? true
            : throw new AuthenticationException(
                $"The server's certificate cannot be verified with {_settingName}: {string.Join(", ", chain.ChainStatus.Select(s => s.Status).Distinct())}."
            );
    }
}
