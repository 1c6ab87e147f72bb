using System.Reflection;
using Microsoft.AspNetCore.Mvc;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>
/// Checks the query string against the handler's parameters, so that a handler receives only valid values. An unknown
/// parameter is an error: ignoring a misspelled filter would return, or erase, more than the caller meant.
/// </summary>
static class QueryFilter
{
    const int MaxShownLength = 64;

    /// <summary>Rejects unknown parameters and invalid values.</summary>
    /// <param name="alwaysAllowCacheBusters">By default, only GET requests may have cache-busting parameters.</param>
    /// <param name="namesOnly">
    /// Checks only the names, so that other filters can run before a second <c>CheckQuery</c> checks the values.
    /// </param>
    public static T CheckQuery<T>(this T endpoints, bool alwaysAllowCacheBusters = false, bool namesOnly = false)
        where T : IEndpointConventionBuilder =>
        endpoints.AddEndpointFilterFactory(
            (context, next) =>
            {
                var rules = context
                    .MethodInfo.GetParameters()
                    .SelectMany(GetRules)
                    .ToDictionary(rule => rule.Name, StringComparer.OrdinalIgnoreCase);
                return async call =>
                    CheckNames(call.HttpContext.Request, rules, alwaysAllowCacheBusters)
                    ?? (namesOnly ? null : CheckValues(call.HttpContext.Request, rules))
                    ?? await next(call);
            }
        );

    /// <summary>Recognizes parameters such as <c>_=1700000000</c>, which web pages add to bypass caches.</summary>
    public static bool IsCacheBuster(string name) => name.StartsWith('_');

    static Problem? CheckNames(HttpRequest request, Dictionary<string, QueryRule> rules, bool alwaysAllowCacheBusters)
    {
        var allowCacheBusters = alwaysAllowCacheBusters || HttpMethods.IsGet(request.Method);
        foreach (var name in request.Query.Keys)
            if (!rules.ContainsKey(name) && !(allowCacheBusters && IsCacheBuster(name)))
                return UnknownParameter(name, [.. rules.Keys.Order(StringComparer.Ordinal)]);
        return null;
    }

    static Problem? CheckValues(HttpRequest request, Dictionary<string, QueryRule> rules) =>
        request
            .Query.Select(p => rules.GetValueOrDefault(p.Key)?.Check(p.Value.ToString()))
            .FirstOrDefault(p => p is not null);

    static IEnumerable<QueryRule> GetRules(ParameterInfo parameter)
    {
        if (parameter.IsDefined(typeof(AsParametersAttribute)))
            return from property in parameter.ParameterType.GetProperties()
                let name = property.GetCustomAttribute<FromQueryAttribute>()?.Name
                where name is not null
                select new QueryRule(name, property.PropertyType, [.. property.GetCustomAttributes()]);
        var query = parameter.GetCustomAttribute<FromQueryAttribute>();
        var isQuery =
            query is not null
            || (QueryRule.Supports(parameter.ParameterType) && !parameter.IsDefined(typeof(FromRouteAttribute)));
        return isQuery
            ?
            [
                new QueryRule(
                    query?.Name ?? parameter.Name!,
                    parameter.ParameterType,
                    [.. parameter.GetCustomAttributes()]
                ),
            ]
            : [];
    }

    static Problem UnknownParameter(string name, string[] known)
    {
        // The name is untrusted, so truncate it to keep the response and the log short.
        var length = Math.Min(name.Length, MaxShownLength);
        var shown = name[..(length > 0 && char.IsHighSurrogate(name[length - 1]) ? length - 1 : length)];
        var hint =
            known.Length == 0
                ? "It takes no query parameters."
                : $"Did you mean {string.Join(", ", NearNames.Of(shown, known))}?";
        return Problem.InvalidParameter(shown, $"is not a parameter of this endpoint. {hint}");
    }
}
