using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Authenticates callers by an API key in a header or the query string. The body of an unauthenticated request is never
/// read.
/// </summary>
sealed class KeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory loggerFactory,
    UrlEncoder encoder,
    KnownKeys keys,
    KeyWatch keyWatch
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggerFactory, encoder)
{
    public const string SchemeName = "Key",
        Header = "X-API-Key";

    const string QueryParameter = "api_key",
        BearerPrefix = "Bearer ";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var headerKey =
            Request.Headers[Header].ToString() is { Length: > 0 } apiKey ? apiKey
            // Ignore other credentials in the Authorization header, such as a password for a proxy.
            : GetBearerToken(Request) is { } text && NewKeyText.IsKey(text) ? text
            : null;
        // navigator.sendBeacon can't set headers, so the key may be in the query string.
        var keyText = headerKey ?? Request.Query[QueryParameter].ToString();
        if (keyText.Length == 0)
            return AuthenticateResult.NoResult();
        // An unknown key may have just been created on another host, so reload the keys.
        var lookupSucceeded =
            keys.Find(keyText) is not null
            || NewKeyText.IdOf(keyText) is not { } id
            || await keyWatch.LoadAsync(id, Context.RequestAborted);
        if (!lookupSucceeded || !keys.AreRead)
            return Reject(AccessRefusal.KeysNotRead);
        if (keys.Find(keyText) is not { } key)
            return Reject(AccessRefusal.WrongKey);
        return headerKey is null && key.Caller.Scopes != Scope.Events
            ? Reject(AccessRefusal.InQuery)
            : AuthenticateResult.Success(
                new AuthenticationTicket(CallerIdentity.CreatePrincipal(key.Caller), SchemeName)
            );
    }

    AuthenticateResult Reject(AccessRefusal rejection)
    {
        Context.Features.Set(rejection);
        return AuthenticateResult.Fail(rejection.Detail);
    }

    public static string? GetBearerToken(HttpRequest request) =>
        request.Headers.Authorization.ToString() is var authorization
        && authorization.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            ? authorization[BearerPrefix.Length..].Trim()
            : null;
}
