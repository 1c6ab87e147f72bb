using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Operations.Audit;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <param name="UserId">For a merged person, the id that was kept.</param>
/// <param name="Data">The fields that can be queried, and the arrays. A nested field has a dotted name, such as browser.name.</param>
sealed record SingleEvent(
    DateTime Timestamp,
    string EventType,
    string UserId,
    string ProjectId,
    string? Tool,
    string? Version,
    string? TaskId,
    string? SessionId,
    Guid EventId,
    JsonElement Data
)
{
    internal static SingleEvent Of(QueriedEvent row) =>
        new(
            row.OccurredAt,
            row.EventType,
            row.UserId,
            row.ProjectId,
            row.Tool,
            row.Version,
            row.TaskId,
            row.SessionId,
            row.EventId,
            JsonElement.Parse(row.Data)
        );
}

/// <param name="Rows">Newest first, or in the order of sort. A page of large events has fewer rows than the limit.</param>
/// <param name="UserNames">The display names of the rows' user ids.</param>
/// <param name="ProjectNames">The display names of the rows' project ids.</param>
/// <param name="MissingFields">The filters' keys that no event with this name or type has in the window.</param>
/// <param name="HiddenFields">The keys with hidden texts that the rows lack, or that a filter or sort uses.</param>
sealed record EventRows(
    string? Name,
    string? Type,
    ReportWindow Window,
    IReadOnlyList<SingleEvent> Rows,
    string? NextCursor,
    IReadOnlyDictionary<string, string> UserNames,
    IReadOnlyDictionary<string, string> ProjectNames,
    IReadOnlyList<string> MissingFields,
    IReadOnlyList<string> HiddenFields,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);

sealed class EventRowsQuery : FilteredEventQuery
{
    public const int LimitMax = 10_000;

    [FromQuery(Name = "limit"), Range(1, LimitMax), Description("The number of rows in a page. Default 100.")]
    public int? Limit { get; init; }

    [FromQuery(Name = "sort")]
    [Description(
        $"One of {EventQuery.KeyNames}. Numbers come first, then texts, then events without a value. Default: newest first."
    )]
    public string? Sort { get; init; }

    [FromQuery(Name = "order"), AllowedValues("desc", "asc"), Description("The direction of sort. Default desc.")]
    public string? Order { get; init; }

    [FromQuery(Name = "cursor"), Description("The next_cursor of the previous page.")]
    public Cursor<EventPosition>? Cursor { get; init; }
}

/// <param name="servesOperators">Whether the operations API is on.</param>
sealed class EventRowsEndpoint(bool servesOperators)
{
    const int HiddenFieldsMax = 100;

    /// <summary>An array is nested more deeply in a page than in its event.</summary>
    static readonly JsonSerializerOptions PageJson = new(ApiJson.Options) { MaxDepth = EventLimits.DepthMax + 4 };

    public void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/events/rows", GetAsync)
            .WithName("GetEventRows")
            .AlsoAllows(Scope.Operations)
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List or export single events")
            .WithDescription(
                "Needs the scope operations, unless an operator has opened the tenant's custom events with "
                    + "PUT ops/custom-event-rows. Every request is recorded in the audit log."
            )
            .WithMetadata(new RepeatableParameters("filter"), new AuditsReads())
            .AddEndpointFilter<AuditFilter>()
            .ReadsFromReplica()
            .Produces<EventRows>(200, "application/json", "text/csv", "application/x-ndjson")
            .ProducesProblems(400, 403, 503);

    async Task<Results<JsonHttpResult<EventRows>, TableStream, Problem>> GetAsync(
        [AsParameters] EventRowsQuery parameters,
        [AsParameters] EventFileFormat format,
        EventQueryReader reader,
        EventCompletenessCheck completeness,
        NameStore names,
        NpgsqlDataSource database,
        CancellationToken cancellationToken
    )
    {
        var http = parameters.Http;
        if (parameters.Read(out var query) is { } problem)
            return problem;
        if (!format.IsJson && parameters is not { Limit: null, Cursor: null, Sort: null })
            return Problem.InvalidParameter(
                "format",
                "exports the whole window, so it takes no limit, cursor or sort."
            );
        if (parameters.Sort is { } sort ? !EventQuery.IsKey(sort) : parameters.Order is not null)
            return Problem.InvalidParameter("sort", $"must be {EventQuery.KeyNames}.");
        var order = parameters.Sort is null ? null : new EventOrder(parameters.Sort, parameters.Order == "asc");

        var lacksInteractions = false;
        if (!IsOperator(http.Caller()))
        {
            var types = query.FilteredTypes;
            if (
                !http.Caller().Scopes.HasFlag(Scope.Figures)
                || types is not [] && !types.Contains(EventType.Custom)
                || !await TenantSwitch.CustomEventRows.IsOnAsync(http, database)
            )
                return Forbidden;
            lacksInteractions =
                types.Contains(EventType.UserInteraction)
                && await reader.ReadFirstTimeAsync(
                    query with
                    {
                        Types = [EventType.UserInteraction],
                    },
                    cancellationToken
                )
                    is not null;
            query = query with { Types = [.. types.Intersect([EventType.Custom])] };
        }

        var checkedKeys = query with { ReadsAllKeys = true, GroupBy = order is null ? [] : [order.Key] };
        var (reasons, gaps) = await completeness.RunAsync(http, checkedKeys);
        if (lacksInteractions)
            reasons.Add(IncompleteReason.InteractionsHidden);
        if (!format.IsJson)
        {
            var export = await EventExport.BeginAsync(reader, query, cancellationToken);
            AddHidden(export.HiddenKeys);
            return await export.StreamAsync(format, cancellationToken);
        }

        var (rows, next, hiddenKeys) = await reader.ReadRowsAsync(
            query,
            order,
            parameters.Cursor?.After,
            parameters.Limit ?? 100,
            cancellationToken
        );
        AddHidden(hiddenKeys);
        var page = new EventRows(
            query.Name,
            parameters.Type,
            ReportWindow.Of(query.Scope),
            rows.ConvertAll(SingleEvent.Of),
            next is null ? null : new Cursor<EventPosition>(next).ToString(),
            await names.ReadAsync(http.Tenant(), NamedKind.User, rows.Select(row => row.UserId), cancellationToken),
            await names.ReadAsync(
                http.Tenant(),
                NamedKind.Project,
                rows.Select(row => row.ProjectId),
                cancellationToken
            ),
            gaps.MissingKeys,
            gaps.HiddenKeys,
            IsComplete: reasons.Count == 0,
            reasons
        );
        return TypedResults.Json(page, PageJson);

        void AddHidden(IEnumerable<string> keys)
        {
            gaps = gaps with { HiddenKeys = [.. gaps.HiddenKeys.Union(keys).Take(HiddenFieldsMax)] };
            if (gaps.HiddenKeys.Count > 0 && !reasons.Contains(IncompleteReason.TextsHidden))
                reasons.Add(IncompleteReason.TextsHidden);
            CompletenessHeaders.Add(http.Response, reasons, gaps);
        }
    }

    /// <summary>A bound key can't use the scope operations on any route.</summary>
    bool IsOperator(Caller caller) =>
        servesOperators && caller is { UserId: null, ProjectId: null } && caller.Scopes.HasFlag(Scope.Operations);

    Problem Forbidden =>
        new(
            403,
            "scope_missing",
            servesOperators
                ? "Single events need the scope operations. An operator can open custom events, but no other type, to all readers with PUT ops/custom-event-rows."
                : "Single events need the operations API, which is off. Set Pipeline:Ingest:Operations to true, or turn on API keys."
        );
}
