using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Authenticates callers by an API key in a header or the query string. The body of an unauthenticated request is never
/// read.
/// </summary>
sealed class KeyAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory logs,
    UrlEncoder encoder,
    KnownKeys keys,
    KeyWatch watch
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    public const string SchemeName = "Key",
        Header = "X-API-Key";

    const string QueryName = "api_key",
        Bearer = "Bearer ";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var header =
            Request.Headers[Header].ToString() is { Length: > 0 } own ? own
            // Ignore other credentials in the Authorization header, such as a password for a proxy.
            : BearerOf(Request) is { } text && NewKeyText.IsKey(text) ? text
            : null;
        // navigator.sendBeacon can't set headers, so the key may be in the query string.
        var given = header ?? Request.Query[QueryName].ToString();
        if (given.Length == 0)
            return AuthenticateResult.NoResult();
        // An unknown key may have just been created on another host, so reload the keys.
        var isKnown =
            keys.Find(given) is not null
            || NewKeyText.IdOf(given) is not { } id
            || await watch.LoadAsync(id, Context.RequestAborted);
        if (!isKnown || !keys.AreRead)
            return Refuse(AccessRefusal.KeysNotRead);
        if (keys.Find(given) is not { } key)
            return Refuse(AccessRefusal.WrongKey);
        return header is null && key.Caller.Scopes != Scope.Events
            ? Refuse(AccessRefusal.InQuery)
            : AuthenticateResult.Success(new AuthenticationTicket(CallerIdentity.Principal(key.Caller), SchemeName));
    }

    AuthenticateResult Refuse(AccessRefusal refusal)
    {
        Context.Features.Set(refusal);
        return AuthenticateResult.Fail(refusal.Detail);
    }

    /// <returns>Null if the request has no bearer token.</returns>
    public static string? BearerOf(HttpRequest request) =>
        request.Headers.Authorization.ToString() is var given
        && given.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
            ? given[Bearer.Length..].Trim()
            : null;
}
