using System.Net;

namespace Pipeline.Ingest.Web;

/// <summary>The settings that the console needs to sign in through OpenID Connect. None of them is secret.</summary>
sealed record CompanySignIn(string Issuer, string ClientId, string Scopes, string Audience)
{
    /// <returns>Null if company sign-in is off.</returns>
    public static CompanySignIn? From(AuthOptions auth) =>
        string.IsNullOrEmpty(auth.ConsoleClientId)
            ? null
            : new(auth.JwtIssuer!, auth.ConsoleClientId, auth.ConsoleScopes, auth.JwtAudience!);

    /// <summary>
    /// Returns the identity provider's origin for the Content-Security-Policy. Listing its exact endpoints would
    /// require OpenID discovery, but the console must also load while the provider is unavailable.
    /// </summary>
    public string ToPolicySource()
    {
        var url = new Uri(Issuer);
        return $"{url.Scheme}://{url.IdnHost}:{url.Port}";
    }

    /// <summary>Adds the settings to the page as a meta tag, which the console reads in company/settings.ts.</summary>
    public string AddTo(string html)
    {
        var content = WebUtility.HtmlEncode(JsonSerializer.Serialize(this, ApiJson.Options));
        return html.Replace(
            "</head>",
            $"""<meta name="company-sign-in" content="{content}"></head>""",
            StringComparison.Ordinal
        );
    }
}
