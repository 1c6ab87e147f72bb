using Pipeline.Hosting.Http;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>Endpoint metadata for the query parameters that the handler reads as arrays.</summary>
sealed record RepeatableParameters(params string[] Names);

/// <summary>
/// Rejects a query parameter that is given more than once, on every route. ASP.NET Core would join the values with a
/// comma, and the handler would treat the result as a single id.
/// </summary>
static class RepeatedParameters
{
    public static void RejectRepeatedParameters(this WebApplication app) =>
        app.Use((http, next) => FindRepeatedName(http) is { } name ? RejectAsync(http, name) : next(http));

    static string? FindRepeatedName(HttpContext http)
    {
        if (!http.Request.QueryString.HasValue || http.GetEndpoint() is null || IsFloat64Analysis(http.Request))
            return null;
        var lists = http.GetEndpoint()!.Metadata.GetMetadata<RepeatableParameters>()?.Names ?? [];
        // Names that start with an underscore are cache busters, which no handler reads.
        return http
            .Request.Query.FirstOrDefault(p => p.Value.Count > 1 && !p.Key.StartsWith('_') && !lists.Contains(p.Key))
            .Key;
    }

    /// <summary>Detects a binary analysis request. The engine checks its query, with its own error format.</summary>
    static bool IsFloat64Analysis(HttpRequest request) =>
        request.Path.Value!.EndsWith("/analyze", StringComparison.Ordinal)
        && request.ContentType?.StartsWith("application/x-float64", StringComparison.OrdinalIgnoreCase) == true;

    static Task RejectAsync(HttpContext http, string name)
    {
        // range and batch_id use their own error codes for all invalid values.
        var code = name switch
        {
            "range" => "invalid_range",
            "batch_id" => "invalid_batch_id",
            _ => "invalid_parameter",
        };
        var shown = NearNames.Shown(name);
        var problem = new Problem(400, code, $"{shown} is given more than once. Give each parameter once.");
        return (problem with { Parameter = shown }).WriteAsync(http);
    }
}
