using System.Buffers.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Hosting.Access;

/// <summary>Authenticates callers by a token (JWT) from the configured issuer.</summary>
static class TokenAuthentication
{
    /// <summary>Asymmetric algorithms only. With HMAC, anyone could sign a token with the public key.</summary>
    static readonly string[] Algorithms =
    [
        SecurityAlgorithms.RsaSha256,
        SecurityAlgorithms.RsaSha384,
        SecurityAlgorithms.RsaSha512,
        SecurityAlgorithms.RsaSsaPssSha256,
        SecurityAlgorithms.RsaSsaPssSha384,
        SecurityAlgorithms.RsaSsaPssSha512,
        SecurityAlgorithms.EcdsaSha256,
        SecurityAlgorithms.EcdsaSha384,
        SecurityAlgorithms.EcdsaSha512,
    ];

    static readonly AccessRefusal InvalidToken = new(
        StatusCodes.Status401Unauthorized,
        "wrong_token",
        "The token has expired, or its issuer, audience, signature or claims are not accepted. The server log has the reason."
    );

    static readonly AccessRefusal IssuerUnavailable = new(
        StatusCodes.Status503ServiceUnavailable,
        "issuer_unavailable",
        "The token issuer's keys can't be read. The server log has the reason."
    );

    public static void AddTokens(this AuthenticationBuilder authentication)
    {
        // By default the library fetches a rotated key in the background and rejects the request that needed it.
        AppContext.SetSwitch("Switch.Microsoft.IdentityModel.UpdateConfigAsBlocking", true);
        authentication.AddJwtBearer();
        authentication.Services.AddSingleton<TokenLog>().AddSingleton<IssuerKeys>();
        authentication
            .Services.AddOptions<JwtBearerOptions>(JwtBearerDefaults.AuthenticationScheme)
            .Configure<AuthOptions, IssuerKeys, TokenLog>(Configure);
    }

    static void Configure(JwtBearerOptions jwt, AuthOptions options, IssuerKeys keys, TokenLog log)
    {
        jwt.MapInboundClaims = false;
        jwt.ConfigurationManager = keys.CreateManager();
        jwt.TokenValidationParameters = new TokenValidationParameters
        {
            ValidIssuer = options.JwtIssuer,
            ValidAudience = options.JwtAudience,
            ValidAlgorithms = Algorithms,
            ClockSkew = TimeSpan.FromMinutes(1),
        };
        var claims = new TokenClaims(options);
        jwt.Events = new JwtBearerEvents
        {
            OnTokenValidated = token =>
            {
                var encoded = ((JsonWebToken)token.SecurityToken).EncodedPayload;
                using var payload = JsonDocument.Parse(Base64Url.DecodeFromChars(encoded));
                if (claims.Read(payload.RootElement, out var problem) is { } caller)
                    token.Principal = CallerIdentity.CreatePrincipal(caller);
                else
                    Reject(token, InvalidToken);
                if (problem is not null)
                    log.LogRejection(problem);
                return Task.CompletedTask;
            },
            OnAuthenticationFailed = async failure =>
            {
                var isIssuerUnavailable = await IsIssuerUnavailableAsync(failure);
                Reject(failure, isIssuerUnavailable ? IssuerUnavailable : InvalidToken);
                // IssuerKeys logs its own failures.
                if (!isIssuerUnavailable)
                    log.LogRejection(Describe(failure, options));
            },
        };
    }

    static TokenProblem Describe(AuthenticationFailedContext failure, AuthOptions options) =>
        failure.Exception switch
        {
            SecurityTokenExpiredException => new("It has expired."),
            SecurityTokenNoExpirationException => new("It has no claim 'exp'."),
            SecurityTokenNotYetValidException or SecurityTokenInvalidLifetimeException => new(
                "It is not valid yet (claim 'nbf'). Check the clocks of this host and the issuer."
            ),
            // The library leaves the audience out of its exception.
            SecurityTokenInvalidAudienceException => new(
                $"Its audience is not '{options.JwtAudience}' (Pipeline:Auth:JwtAudience).",
                string.Join(", ", new JsonWebToken(KeyAuthentication.GetBearerToken(failure.Request)).Audiences)
            ),
            SecurityTokenInvalidIssuerException e => new(
                $"Its issuer is not '{options.JwtIssuer}' (Pipeline:Auth:JwtIssuer).",
                e.InvalidIssuer
            ),
            SecurityTokenSignatureKeyNotFoundException => new(
                "Its signing key is not one of the issuer's RS, PS or ES keys. Check Pipeline:Auth:JwtKeys."
            ),
            SecurityTokenInvalidSignatureException or SecurityTokenInvalidAlgorithmException => new(
                "Its signature is missing or invalid, or doesn't use an RS, PS or ES algorithm."
            ),
            _ => new("It is not a signed JWT. Opaque and encrypted tokens are not supported."),
        };

    /// <summary>
    /// Distinguishes an issuer outage from an invalid token. If the issuer's keys can't be read, every token appears to
    /// have an unknown signing key.
    /// </summary>
    static async Task<bool> IsIssuerUnavailableAsync(AuthenticationFailedContext failure)
    {
        if (failure.Exception is SecurityTokenException and not SecurityTokenSignatureKeyNotFoundException)
            return false;
        try
        {
            await failure.Options.ConfigurationManager!.GetConfigurationAsync(failure.HttpContext.RequestAborted);
            return false;
        }
        catch (Exception) when (!failure.HttpContext.RequestAborted.IsCancellationRequested)
        {
            return true;
        }
    }

    static void Reject(ResultContext<JwtBearerOptions> context, AccessRefusal rejection)
    {
        context.HttpContext.Features.Set(rejection);
        context.Fail(rejection.Detail);
    }
}
