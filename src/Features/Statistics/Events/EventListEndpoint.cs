using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <param name="Name">The field's name in data. A nested field has a dotted name, such as browser.name.</param>
/// <param name="Kind">number, text or boolean. A field that was sent with several kinds is listed once for each.</param>
/// <param name="Count">The number of events that have the field with this kind.</param>
sealed record SeenField(string Name, string Kind, long Count);

/// <param name="Fields">The 100 most frequent fields.</param>
/// <param name="HasMoreFields">Whether some fields may be missing. The fields' counts can then be too low.</param>
/// <param name="HasHiddenTexts">Whether there are text fields that an operator hasn't made readable.</param>
/// <param name="HiddenFields">The names of the 100 most frequent of those.</param>
sealed record SeenEvent(
    string Name,
    long Count,
    IReadOnlyList<SeenField> Fields,
    bool HasMoreFields,
    bool HasHiddenTexts,
    IReadOnlyList<string> HiddenFields
)
{
    /// <summary>Always false, because the fields of all stored events can be queried.</summary>
    public bool NeedsReplay { get; }
}

/// <param name="Events">The 1,000 most frequent names. Names and fields that aren't listed can still be queried.</param>
/// <param name="Types">The work events, with their type as the name. Custom events and interactions aren't in it.</param>
/// <param name="IncompleteReasons">Why the counts in events may be too low.</param>
/// <param name="TypesIncompleteReasons">The same for the counts in types.</param>
sealed record EventList(
    ReportWindow Window,
    IReadOnlyList<SeenEvent> Events,
    IReadOnlyList<SeenEvent> Types,
    bool HasMore,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons,
    IReadOnlyList<IncompleteReason> TypesIncompleteReasons
);

static class EventListEndpoint
{
    const int NamesMax = 1000,
        FieldsMax = 100;

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/events", GetAsync)
            .WithName("GetEventNames")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List the names, types and fields of events")
            .AsReport<EventList>();

    static async Task<Results<JsonHttpResult<EventList>, Problem>> GetAsync(
        [AsParameters] EventListQuery parameters,
        EventQueryReader reader,
        EventCompletenessCheck completeness,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var all = parameters.Type is null ? EventQuery.AllTypes : query.Types;
        var (names, hasMore, reasons) = await ReadAsync([.. all.Intersect(EventQuery.NamedTypes)], block => block.Name);
        var (types, _, typeReasons) = await ReadAsync([.. all.Except(EventQuery.NamedTypes)], block =>
            block.EventType.Name()
        );
        return TypedResults.Json(
            new EventList(
                ReportWindow.Of(query.Scope),
                names.ConvertAll(Describe),
                types.ConvertAll(Describe),
                hasMore,
                IsComplete: reasons.Count == 0,
                reasons,
                typeReasons
            ),
            ApiJson.Options
        );

        async Task<(List<ListedName>, bool, List<IncompleteReason>)> ReadAsync(
            EventType[] types,
            Func<ListedBlock, string> getName
        )
        {
            if (types is [])
                return ([], false, []);
            var selected = query with { Types = types };
            var (reasons, _) = await completeness.RunAsync(parameters.Http, selected);
            var (names, hasMore) = await reader.ReadFieldsAsync(
                selected,
                getName,
                NamesMax,
                FieldsMax,
                cancellationToken
            );
            return (names, hasMore, reasons);
        }
    }

    static SeenEvent Describe(ListedName events)
    {
        var fields = events.Fields.ToLookup(
            field => field.Kind == "hidden",
            field => new SeenField(field.Key["data.".Length..], field.Kind, field.Count)
        );
        return new(
            events.Name,
            events.Count,
            [.. fields[false]],
            events.HasMoreFields,
            HasHiddenTexts: fields.Contains(true),
            [.. fields[true].Select(field => field.Name)]
        );
    }
}
