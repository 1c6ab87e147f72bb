using Microsoft.AspNetCore.Http.Features;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Marks an endpoint that has no <c>user_id</c> or <c>project_id</c> parameter, and instead filters its response by the
/// id that the caller is bound to.
/// </summary>
sealed record FiltersByCaller(params string[] Parameters);

/// <summary>Restricts a caller that is bound to a user or a project to the data of that user or project.</summary>
static class BoundAccess
{
    const string EncodedSlash = "%2F";

    /// <returns>Null if the request is allowed.</returns>
    public static AccessRefusal? Check(HttpContext http, Caller caller, Scope requiredScope) =>
        (
            FindViolation(http, requiredScope, "user", "user_id", caller.UserId)
            ?? FindViolation(http, requiredScope, "project", "project_id", caller.ProjectId)
        )
            is { } reason
            ? AccessRefusal.Forbidden("outside_of_key", reason)
            : null;

    static string? FindViolation(HttpContext http, Scope requiredScope, string kind, string parameter, string? boundId)
    {
        if (boundId is null || requiredScope == Scope.None)
            return null;
        var endpoint = (RouteEndpoint)http.GetEndpoint()!;
        if (endpoint.Metadata.GetMetadata<FiltersByCaller>()?.Parameters.Contains(parameter) == true)
            return null;
        var restriction = $"Your key is bound to {kind} '{boundId}'";
        if (requiredScope != Scope.Figures)
            return $"{restriction}, so it can only read statistics.";
        if (endpoint.Metadata.GetMetadata<CallConfines>()?.Parameters.Contains(parameter) != true)
            return $"{restriction}, but this response includes data of other {kind}s.";
        return GetRequestedIds(http, endpoint, parameter) switch
        {
            [] => $"{restriction}. Add {parameter}={Uri.EscapeDataString(boundId)} to the query.",
            var ids when ids.Any(id => IdText.Normal(id) != boundId) =>
                $"{restriction}, but {parameter} names another {kind}.",
            _ when http.Request.Query[parameter].Count > 1 => $"{restriction}. Specify {parameter} only once.",
            _ => null,
        };
    }

    /// <summary>Checks an invited client's request. Unlike other callers, an unbound client has no access.</summary>
    public static AccessRefusal? CheckClient(HttpContext http, Caller client)
    {
        var requested = GetRequestedIds(http, (RouteEndpoint)http.GetEndpoint()!, "project_id");
        var reason =
            client.SeesAllProjects ? "No project is shared with you. Ask the team's lead for an invitation."
            : requested.Any(id => !client.SeesProject(IdText.Normal(id))) ? "This project isn't shared with you."
            : null;
        return reason is null ? null : AccessRefusal.Forbidden("outside_of_key", reason);
    }

    /// <summary>Returns every value that the handler might read for a parameter.</summary>
    static string[] GetRequestedIds(HttpContext http, RouteEndpoint endpoint, string parameter)
    {
        if (http.GetRouteValue(parameter) is not string routeValue)
            return [.. http.Request.Query[parameter].OfType<string>()];
        var path = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].TrimEnd('/');
        if (!path.Contains(EncodedSlash, StringComparison.OrdinalIgnoreCase))
            return [routeValue];
        // Kestrel doesn't decode %2F, so handlers read such ids from the raw path, counting segments from its end. If
        // the path has dot segments, that id can differ from the route value.
        var fromEnd = endpoint
            .RoutePattern.PathSegments.SkipWhile(s => !s.Parts.Contains(endpoint.RoutePattern.GetParameter(parameter)))
            .Count();
        return
        [
            routeValue.Replace(EncodedSlash, "/", StringComparison.OrdinalIgnoreCase),
            Uri.UnescapeDataString(path.Split('/')[^fromEnd]),
        ];
    }
}
