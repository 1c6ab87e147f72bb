using System.Text.Json.Serialization;
using Microsoft.Extensions.Options;
using Pipeline.Features.Common.Downloads;

namespace Pipeline.Features.People.Names;

/// <param name="Kind">user or project.</param>
sealed record NameRow(string Kind, string Id, string? Name);

/// <param name="Set">The number of names that were set. Other names are unchanged.</param>
/// <param name="Removed">The number of ids that were sent with an empty name, which removes the name.</param>
sealed record NamesSet(int Set, int Removed)
{
    /// <summary>The number of user names that were ignored because pseudonyms are on. Omitted if 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int LeftOut { get; init; }
}

/// <summary>Display names for users and projects, whose ids are often numbers.</summary>
static class NameEndpoints
{
    const int BytesMax = 8 * 1024 * 1024;

    public static void MapNames(this IEndpointRouteBuilder api) =>
        api.MapLazyGet("names", GetAsync)
            .WithName("GetNames")
            .WithMetadata(new FiltersByCaller("user_id", "project_id"))
            .WithSummary("List the display names of users and projects, in the format that PUT names accepts")
            .AddEndpointFilter<StoreFilter>()
            .Produces<IReadOnlyList<NameRow>>(200, "application/json", "text/csv")
            .ProducesProblems(400, 503);

    public static void MapNaming(this IEndpointRouteBuilder api)
    {
        MapLazyPut(api)
            .WithName("SetNames")
            .WithSummary("Set display names of users and projects from a CSV or JSON table with kind, id and name")
            .Accepts<IReadOnlyList<NameRow>>("application/json", "text/csv")
            .Produces<NamesSet>()
            .ProducesProblems(400, 413, 415, 503);
        // The router rejects content types that Accepts doesn't list, such as curl's default. This route takes those.
        MapLazyPut(api).ExcludeFromDescription();
    }

    static RouteHandlerBuilder MapLazyPut(IEndpointRouteBuilder api) =>
        api.MapLazyPut("names", PutAsync).AddEndpointFilter<StoreFilter>();

    static async Task<TableStream> GetAsync([AsParameters] TableFormat format, HttpContext http, VisibleNames names)
    {
        var rows = (await names.ReadAllAsync(http)).Select(n => new NameRow(NameStore.Format(n.Kind), n.Id, n.Name));
        return await format.StreamAsync("names", new[] { rows }.ToAsyncEnumerable());
    }

    static async Task<Results<JsonHttpResult<NamesSet>, Problem>> PutAsync(
        HttpContext http,
        NameStore names,
        INameFilter privacy,
        InFlightBytes budget,
        IOptions<IngestOptions> options
    )
    {
        using var body = new RequestBody(budget, BytesMax);
        if (await body.ReadAsync(http.Request, http.RequestAborted) is { } unreadable)
            return unreadable.Status == 503 ? unreadable with { RetryAfter = options.Value.RetryAfter } : unreadable;
        if (NameTableParser.Read(body.Span, out var read) is { } problem)
            return problem;
        var kept = privacy.Filter(read);
        await names.SetAsync(http.Tenant(), kept, http.RequestAborted);
        var set = kept.Count(n => n.Name is not null);
        return TypedResults.Json(
            new NamesSet(set, kept.Count - set) { LeftOut = read.Count - kept.Count },
            ApiJson.Options
        );
    }
}
