using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Mvc;

namespace Pipeline.Hosting.Http;

/// <summary>An error response: RFC 9457 problem details with a stable code.</summary>
sealed record Problem(int Status, string Code, string Detail) : IResult
{
    /// <summary>The parameter that caused the error.</summary>
    public string? Parameter { get; init; }

    /// <summary>Further fields of the response that help the caller to correct the request.</summary>
    public (string Name, object Value)[] Extensions { get; init; } = [];

    /// <summary>The delay after which a retry may succeed. It is sent in whole seconds, at least 1.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <param name="requirement">The message text after the name, such as "must be true or false."</param>
    public static Problem InvalidParameter(string name, string requirement) =>
        new(400, "invalid_parameter", $"{name} {requirement}") { Parameter = name };

    public ProblemDetails ToDetails()
    {
        var details = new ProblemDetails
        {
            Status = Status,
            Title = Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(Status),
            Type = $"urn:pipeline:problem:{Code}",
            Detail = Detail,
            Extensions = { ["code"] = Code },
        };
        if (Parameter is not null)
            details.Extensions["parameter"] = Parameter;
        foreach (var (name, value) in Extensions)
            details.Extensions[name] = value;
        return details;
    }

    /// <summary>Creates the problem for a status that ASP.NET Core set, such as 404 for an unknown path.</summary>
    public static Problem FromStatus(int status) =>
        new(
            status,
            status switch
            {
                400 => "unreadable",
                404 => "not_found",
                405 => "method_not_allowed",
                408 => "slow_body",
                413 => "too_large",
                415 => "unsupported_media_type",
                503 => "unavailable",
                _ => status >= 500 ? "internal_error" : "refused",
            },
            Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(status)
        );

    public Task ExecuteAsync(HttpContext httpContext) => WriteAsync(httpContext);

    public Task WriteAsync(HttpContext http) => WriteAsync(http, ToDetails());

    /// <param name="details">The result of <see cref="ToDetails"/>, with any fields that the endpoint adds.</param>
    public async Task WriteAsync(HttpContext http, ProblemDetails details)
    {
        http.Response.StatusCode = Status;
        if (RetryAfter is { } wait)
            http.Response.Headers.RetryAfter = Math.Max(1, (long)Math.Ceiling(wait.TotalSeconds))
                .ToString(CultureInfo.InvariantCulture);
        if (Status == 413 || Status == 408)
            // The rest of the body isn't read, so the connection can't be reused.
            http.Response.Headers.Connection = "close";
        await http.Response.WriteAsJsonAsync(details, ApiJson.Options, "application/problem+json");
    }

    /// <summary>Turns malformed requests and error statuses without a body into problem details.</summary>
    public static void Map(WebApplication app) =>
        app.Use(
            async (http, next) =>
            {
                try
                {
                    await next(http);
                }
                catch (BadHttpRequestException e) when (!http.Response.HasStarted)
                {
                    await (FromStatus(e.StatusCode) with { Detail = e.Message }).WriteAsync(http);
                    return;
                }
                catch (Exception e)
                    when (e is ConnectionResetException or ConnectionAbortedException
                        || (e is OperationCanceledException && http.RequestAborted.IsCancellationRequested)
                    )
                {
                    // The client has disconnected.
                    return;
                }
                if (
                    http.Response.StatusCode >= 400
                    && !http.Response.HasStarted
                    && http.Response.ContentLength is null
                    && http.Response.ContentType is null
                )
                    await FromStatus(http.Response.StatusCode).WriteAsync(http);
            }
        );
}

static class ProblemDescription
{
    /// <summary>Lists an endpoint's error statuses in OpenAPI.</summary>
    public static RouteHandlerBuilder ProducesProblems(
        this RouteHandlerBuilder endpoint,
        params ReadOnlySpan<int> statuses
    )
    {
        foreach (var status in statuses)
            endpoint.Produces<ProblemDetails>(status, "application/problem+json");
        return endpoint;
    }
}
