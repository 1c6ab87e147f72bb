using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Operations.Audit;
using Pipeline.Sinks.NamedEvents;

namespace Pipeline.Features.Statistics.CustomEvents;

/// <param name="UserId">For a merged person, the id that was kept.</param>
/// <param name="Data">The fields that can be queried. A nested field has a dotted name, such as browser.name.</param>
sealed record SingleEvent(
    DateTime Timestamp,
    string EventType,
    string UserId,
    string ProjectId,
    string? Tool,
    string? Version,
    string? TaskId,
    string? SessionId,
    JsonElement Data
)
{
    internal static SingleEvent Of(NamedEventRow row) =>
        new(
            row.OccurredAt,
            row.EventType,
            row.UserId,
            row.ProjectId,
            row.Tool,
            row.Version,
            row.TaskId,
            row.SessionId,
            JsonElement.Parse(row.Data)
        );
}

/// <param name="Rows">Newest first. A page of large events has fewer rows than the limit.</param>
/// <param name="UserNames">The display names of the rows' user ids.</param>
/// <param name="ProjectNames">The display names of the rows' project ids.</param>
/// <param name="MissingFields">The filters' keys that no event with this name has in the window.</param>
sealed record EventRows(
    string Name,
    ReportWindow Window,
    IReadOnlyList<SingleEvent> Rows,
    string? NextCursor,
    IReadOnlyDictionary<string, string> UserNames,
    IReadOnlyDictionary<string, string> ProjectNames,
    IReadOnlyList<string> MissingFields,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);

sealed class EventRowsQuery : FilteredEventQuery
{
    public const int LimitMax = 10_000;

    [FromQuery(Name = "limit"), Range(1, LimitMax), Description("The number of rows in a page. Default 100.")]
    public int? Limit { get; init; }

    [FromQuery(Name = "cursor"), Description("The next_cursor of the previous page.")]
    public Cursor<NamedEventPosition>? Cursor { get; init; }
}

/// <param name="servesOperators">Whether the operations API is on.</param>
sealed class EventRowsEndpoint(bool servesOperators)
{
    public void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/events/rows", GetAsync)
            .WithName("GetEventRows")
            .AlsoAllows(Scope.Operations)
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List or export single custom events or interactions")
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
        NamedEventReader reader,
        EventCompletenessCheck completeness,
        NameStore names,
        NpgsqlDataSource database,
        CancellationToken cancellationToken
    )
    {
        var http = parameters.Http;
        if (parameters.Read(out var query) is { } problem)
            return problem;
        if (!format.IsJson && parameters is not { Limit: null, Cursor: null })
            return Problem.InvalidParameter("format", "exports the whole window, so it takes no limit or cursor.");

        var lacksInteractions = false;
        if (!IsOperator(http.Caller()))
        {
            if (
                !http.Caller().Scopes.HasFlag(Scope.Figures)
                || query.EventType == "user_interaction"
                || !await TenantSwitch.CustomEventRows.IsOnAsync(http, database)
            )
                return Forbidden;
            lacksInteractions =
                query.EventType is null
                && (await reader.ReadRowsAsync(OfType("user_interaction"), 1, null, cancellationToken)).Rows.Count > 0;
            query = OfType("custom");
        }

        var (reasons, missingFields) = await completeness.RunAsync(http, query with { ReadsAllKeys = true });
        if (lacksInteractions)
            reasons.Add(IncompleteReason.InteractionsHidden);
        CompletenessHeaders.Add(http.Response, reasons, missingFields);
        if (!format.IsJson)
            return await new EventExport(reader, query).StreamAsync(format, cancellationToken);

        var (rows, next) = await reader.ReadRowsAsync(
            query,
            parameters.Limit ?? 100,
            parameters.Cursor?.After,
            cancellationToken
        );
        var page = new EventRows(
            query.Name!,
            ReportWindow.Of(query.Scope),
            rows.ConvertAll(SingleEvent.Of),
            next is null ? null : new Cursor<NamedEventPosition>(next).ToString(),
            await names.ReadAsync(http.Tenant(), NamedKind.User, rows.Select(row => row.UserId), cancellationToken),
            await names.ReadAsync(
                http.Tenant(),
                NamedKind.Project,
                rows.Select(row => row.ProjectId),
                cancellationToken
            ),
            missingFields,
            IsComplete: reasons.Count == 0,
            reasons
        );
        return TypedResults.Json(page, ApiJson.Options);

        NamedEventQuery OfType(string type) =>
            query with
            {
                Filters = [new("event_type", "=", type), .. query.Filters],
            };
    }

    /// <summary>A bound key can't use the scope operations on any route.</summary>
    bool IsOperator(Caller caller) =>
        servesOperators && caller is { UserId: null, ProjectId: null } && caller.Scopes.HasFlag(Scope.Operations);

    Problem Forbidden =>
        new(
            403,
            "scope_missing",
            servesOperators
                ? "Single events need the scope operations. An operator can open custom events, but not interactions, to all readers with PUT ops/custom-event-rows."
                : "Single events need the operations API, which is off. Set Pipeline:Ingest:Operations to true, or turn on API keys."
        );
}
