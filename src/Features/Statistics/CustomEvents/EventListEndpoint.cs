using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.NamedEvents;

namespace Pipeline.Features.Statistics.CustomEvents;

/// <param name="Name">The field's name in data. A nested field has a dotted name, such as browser.name.</param>
/// <param name="Kind">number, text or boolean. A field that was sent with several kinds is listed once for each.</param>
/// <param name="Count">The number of events that have the field with this kind.</param>
sealed record SeenField(string Name, string Kind, long Count);

/// <param name="Fields">The 100 most frequent fields.</param>
/// <param name="HasMoreFields">Whether some fields may be missing. The fields' counts can then be too low.</param>
/// <param name="HasHiddenTexts">Whether interactions have text fields that an operator hasn't made readable.</param>
/// <param name="NeedsReplay">Whether an earlier release may have stored events without their nested fields.</param>
sealed record SeenEvent(
    string Name,
    long Count,
    IReadOnlyList<SeenField> Fields,
    bool HasMoreFields,
    bool HasHiddenTexts,
    bool NeedsReplay
);

/// <param name="Events">The 1,000 most frequent names. Names and fields that aren't listed can still be queried.</param>
sealed record EventList(
    ReportWindow Window,
    IReadOnlyList<SeenEvent> Events,
    bool HasMore,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);

static class EventListEndpoint
{
    const int NamesMax = 1000,
        FieldsMax = 100;

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/events", GetAsync)
            .WithName("GetEventNames")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List the names and fields of custom events and interactions")
            .AsReport<EventList>();

    static async Task<Results<JsonHttpResult<EventList>, Problem>> GetAsync(
        [AsParameters] EventListQuery parameters,
        NamedEventReader reader,
        EventCompletenessCheck completeness,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var (reasons, _) = await completeness.RunAsync(parameters.Http, query);
        var rows = await reader.ReadFieldsAsync(query, NamesMax, FieldsMax, cancellationToken);
        return TypedResults.Json(
            new EventList(
                ReportWindow.Of(query.Scope),
                [.. rows.GroupBy(row => row.Name).Select(Describe)],
                HasMore: rows.Exists(row => row.HasMoreNames),
                IsComplete: reasons.Count == 0,
                reasons
            ),
            ApiJson.Options
        );
    }

    static SeenEvent Describe(IGrouping<string, NamedEventField> rows)
    {
        var total = rows.Single(row => row.Kind is null);
        return new(
            rows.Key,
            total.Count,
            [
                .. rows.Where(row => row.Field is not null)
                    .Select(row => new SeenField(row.Field!["data.".Length..], row.Kind!, row.Count)),
            ],
            total.HasMoreFields,
            HasHiddenTexts: rows.Any(row => row.Kind == "hidden"),
            NeedsReplay: rows.Any(row => row.Kind == "outdated")
        );
    }
}
