using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Mvc;

namespace Pipeline.Hosting.Access;

/// <summary>An authentication or authorization error. It is sent as problem details, like all API errors.</summary>
sealed record AccessRefusal(int Status, string Code, string Detail)
{
    /// <summary>The keys aren't loaded yet. This is a 503, because a 401 would make clients drop events.</summary>
    public static readonly AccessRefusal KeysNotRead = new(
        StatusCodes.Status503ServiceUnavailable,
        "keys_unavailable",
        "This host has not loaded the API keys yet because PostgreSQL is unavailable. Retry later."
    );

    public static readonly AccessRefusal WrongKey = new(
        StatusCodes.Status401Unauthorized,
        "wrong_key",
        "The API key is unknown, revoked or expired."
    );

    public static readonly AccessRefusal InQuery = new(
        StatusCodes.Status401Unauthorized,
        "key_in_query",
        "URLs end up in logs, so a key in the URL is accepted only if it can do nothing but send events. Use the X-API-Key header."
    );

    public static readonly AccessRefusal NoTenant = new(
        StatusCodes.Status400BadRequest,
        "invalid_tenant",
        "X-Tenant must be the name of one tenant, 1 to 256 characters long."
    );

    public static AccessRefusal NoKey(Scope scope) =>
        new(
            StatusCodes.Status401Unauthorized,
            "no_key",
            $"This request needs an API key{(scope == Scope.None ? "" : $" with the scope {Rights.Names(scope)}")}. Send it in the X-API-Key header or as Authorization: Bearer."
        );

    public static AccessRefusal NoScope(Scope missing) =>
        Forbidden(
            "scope_missing",
            $"This request needs the scope {Rights.Names(missing)}, which your key does not have."
        );

    public static AccessRefusal Forbidden(string code, string detail) =>
        new(StatusCodes.Status403Forbidden, code, detail);

    public async Task WriteAsync(HttpContext http)
    {
        http.Response.StatusCode = Status;
        if (Status == StatusCodes.Status401Unauthorized)
            http.Response.Headers.WWWAuthenticate = "Bearer";
        if (Status == StatusCodes.Status503ServiceUnavailable)
            http.Response.Headers.RetryAfter = "2";
        var details = new ProblemDetails
        {
            Type = $"urn:pipeline:problem:{Code}",
            Title = Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(Status),
            Status = Status,
            Detail = Detail,
            Extensions = { ["code"] = Code },
        };
        await http.Response.WriteAsJsonAsync(details, options: null, "application/problem+json");
    }
}

/// <summary>Writes the error response if authorization fails.</summary>
sealed class AccessResultHandler : IAuthorizationMiddlewareResultHandler
{
    public Task HandleAsync(
        RequestDelegate next,
        HttpContext context,
        AuthorizationPolicy policy,
        PolicyAuthorizationResult authorizeResult
    ) =>
        authorizeResult.Succeeded
            ? next(context)
            : (context.Features.Get<AccessRefusal>() ?? AccessRefusal.NoKey(Scope.None)).WriteAsync(context);
}
