using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Access;

/// <summary>Reads the issuer's signing keys from <c>JwtKeys</c>, or through OpenID Connect discovery.</summary>
sealed class IssuerKeys(AuthOptions options, TokenLog log, TimeProvider clock)
    : IConfigurationRetriever<OpenIdConnectConfiguration>
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    (long At, Exception Cause)? _failure;

    bool UsesDiscovery => string.IsNullOrEmpty(options.JwtKeys);

    /// <summary>Returns whether keys from this URL are safe from tampering in transit.</summary>
    public static bool IsSecure(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && (url.Scheme == "https" || (url.Scheme == "http" && url.IsLoopback));

    public ConfigurationManager<OpenIdConnectConfiguration> CreateManager()
    {
        var address = UsesDiscovery
            ? $"{options.JwtIssuer!.TrimEnd('/')}/.well-known/openid-configuration"
            : options.JwtKeys!;
        return new(
            address,
            this,
            Uri.TryCreate(address, UriKind.Absolute, out var url) && !url.IsFile
                ? new HttpDocumentRetriever(new HttpClient { Timeout = Timeout })
                {
                    RequireHttps = url.Scheme != "http",
                }
                : new FileDocumentRetriever()
        )
        {
            AutomaticRefreshInterval = TimeSpan.FromHours(1),
            RefreshInterval = TimeSpan.FromSeconds(30),
            // Otherwise a key that the issuer has withdrawn stays valid for another hour.
            UseLastKnownGoodConfiguration = false,
        };
    }

    /// <remarks>A failure is cached briefly, because IdentityModel retries for each waiting request in turn.</remarks>
    public async Task<OpenIdConnectConfiguration> GetConfigurationAsync(
        string address,
        IDocumentRetriever retriever,
        CancellationToken cancel
    )
    {
        if (_failure is var (at, cause) && clock.GetElapsedTime(at) < Timeout)
            throw new IOException(
                "The last attempt to read the issuer's keys failed, and it is too early to retry.",
                cause
            );
        try
        {
            if (UsesDiscovery)
                return ValidateIssuer(await OpenIdConnectConfigurationRetriever.GetAsync(address, retriever, cancel));
            var configuration = new OpenIdConnectConfiguration();
            foreach (var key in new JsonWebKeySet(await retriever.GetDocumentAsync(address, cancel)).GetSigningKeys())
                configuration.SigningKeys.Add(key);
            return configuration;
        }
        catch (Exception e)
        {
            _failure = (clock.GetTimestamp(), e);
            var reason = e.Data[HttpDocumentRetriever.StatusCode] is { } status
                ? $"HTTP status {status:D}."
                : e.GetBaseException().Message;
            log.LogRejection(
                new($"The issuer's keys can't be read from {Passwords.Hide(address)}.", Passwords.Hide(reason))
            );
            throw;
        }
    }

    /// <summary>Checks the discovery document's issuer, which IdentityModel would trust unconditionally.</summary>
    OpenIdConnectConfiguration ValidateIssuer(OpenIdConnectConfiguration discovered) =>
        discovered.Issuer == options.JwtIssuer
            ? discovered
            : throw new InvalidDataException(
                $"The document names the issuer '{discovered.Issuer}', but Pipeline:Auth:JwtIssuer is '{options.JwtIssuer}'."
            );
}
