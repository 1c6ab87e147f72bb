using System.Runtime.CompilerServices;
using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors.Cvat;

/// <summary>Requests to CVAT's REST API in the connector's organization.</summary>
sealed class CvatApi(ToolHttp http, string? organization)
{
    public const int PageSize = 500;

    /// <summary>The most requests in a row that may bring no new item.</summary>
    const int StallsMax = 200;

    public ToolHttp Http => http;

    /// <summary>Parameters that are null are left out. So is the organization, because an empty one means "none".</summary>
    public string Url(string path, params (string Name, object? Value)[] parameters) =>
        $"api/{path}?"
        + string.Join(
            '&',
            parameters
                .Append((Name: "org", Value: organization))
                .Where(p => p.Value is not null)
                .Select(p => $"{p.Name}={Uri.EscapeDataString($"{p.Value}")}")
        );

    /// <summary>For a request that the connector can do without.</summary>
    /// <returns>The default value if CVAT fails or its response has another form.</returns>
    public static async Task<T?> OptionalAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (Exception e)
            when (e
                    is ToolException { Code: not ToolException.RateLimited }
                        or KeyNotFoundException
                        or InvalidOperationException
            )
        {
            return default;
        }
    }

    /// <summary>
    /// Lists each item once. CVAT pages by position, so a deletion moves later items to pages that were already read.
    /// When the list shrinks, those pages are read again.
    /// </summary>
    public async IAsyncEnumerable<List<JsonElement>> ListAsync(
        string path,
        (string Name, object? Value)[] filters,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var seen = new HashSet<long>();
        long lastCount = 0;
        var itemsPerPage = 1;
        for (var (page, stalls) = (1L, 0); ; stalls++)
        {
            if (stalls > StallsMax)
                throw new ToolException(
                    ToolException.UnexpectedResponse,
                    $"CVAT's list of {path} repeats the same items. Check that no proxy caches /api/{path}."
                );
            var url = Url(path, [.. filters, ("sort", "id"), ("page", page), ("page_size", PageSize)]);
            var response = await http.GetAsync(url, cancellationToken);
            if (response.Status == 404 && page > 1)
            {
                page--;
                continue;
            }
            var json = RequireList(response);
            var (count, results) = (json.GetProperty("count").GetInt64(), json.GetProperty("results"));
            itemsPerPage = Math.Max(itemsPerPage, results.GetArrayLength());
            var deleted = page > 1 ? lastCount - count : 0;
            lastCount = count;
            if (deleted > 0)
            {
                page = Math.Max(1, page - (deleted + itemsPerPage - 1) / itemsPerPage);
                continue;
            }
            List<JsonElement> fresh = [.. results.EnumerateArray().Where(item => seen.Add(IdOf(item)))];
            if (fresh.Count > 0)
            {
                stalls = 0;
                yield return fresh;
            }
            if (json.GetProperty("next").ValueKind == JsonValueKind.Null)
                yield break;
            page++;
        }
    }

    public static long IdOf(JsonElement item) => item.GetProperty("id").GetInt64();

    /// <returns>Null if the field is missing or null.</returns>
    public static JsonElement? Field(JsonElement item, string name) =>
        item.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    JsonElement RequireList(ToolResponse response) =>
        response.Status == 404 && organization is not null && response.Detail.Contains("organization")
            ? throw new ToolException(
                "no_such_organization",
                $"CVAT has no organization '{organization}'. Use the short name from its organization page."
            )
            : response.RequireJson();
}
