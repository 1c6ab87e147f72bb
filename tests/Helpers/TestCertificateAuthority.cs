using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Pipeline.Helpers;

/// <summary>A certificate and its key, in PEM.</summary>
public sealed record TestCertificate(string Certificate, string Key);

/// <summary>One test's certificate authority, which signs certificates for local servers.</summary>
public sealed class TestCertificateAuthority : IDisposable
{
    readonly X509Certificate2 _certificate = CreateCertificate();

    /// <summary>The CA certificate for clients to trust.</summary>
    public string Pem => _certificate.ExportCertificatePem();

    /// <param name="names">Host names and IP addresses. The default is <c>localhost</c> and 127.0.0.1.</param>
    public TestCertificate IssueCertificate(params string[] names)
    {
        if (names.Length == 0)
            names = ["localhost", "127.0.0.1"];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={names[0]}", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names)
            if (IPAddress.TryParse(name, out var address))
                alternatives.AddIpAddress(address);
            else
                alternatives.AddDnsName(name);
        request.CertificateExtensions.Add(alternatives.Build());
        using var signed = request.Create(
            _certificate,
            _certificate.NotBefore,
            _certificate.NotAfter,
            Guid.NewGuid().ToByteArray()
        );
        return new TestCertificate(signed.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>A client that trusts this authority and no other.</summary>
    public HttpClient NewClient() =>
        new(
            new SocketsHttpHandler
            {
                SslOptions = new SslClientAuthenticationOptions
                {
                    CertificateChainPolicy = new X509ChainPolicy
                    {
                        TrustMode = X509ChainTrustMode.CustomRootTrust,
                        CustomTrustStore = { _certificate },
                        RevocationMode = X509RevocationMode.NoCheck,
                    },
                },
            }
        )
        {
            Timeout = TimeSpan.FromSeconds(60),
        };

    static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=authority {Guid.NewGuid():N}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch.AddYears(50), DateTimeOffset.UnixEpoch.AddYears(79));
    }

    public void Dispose() => _certificate.Dispose();
}
