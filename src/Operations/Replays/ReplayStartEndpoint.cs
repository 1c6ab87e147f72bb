using Pipeline.Contracts.Analysis;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Operations.Replays;

/// <summary>Validates and records the request for a replay. A processor then decides whether it can be run.</summary>
static class ReplayStartEndpoint
{
    const int NameMax = 64;

    public static void MapReplayStart(this IEndpointRouteBuilder replays) =>
        replays
            .MapLazyPost("", StartAsync)
            .WithName("StartReplay")
            .WithSummary("Process the event topics again into a new revision, alongside the live one")
            .Produces<ReplayResponse>(202)
            .ProducesProblems(400, 409, 503);

    static async Task<Results<JsonHttpResult<ReplayResponse>, Problem>> StartAsync(
        ReplayStore replays,
        [Description("1 to 64 letters, digits, dots, dashes and underscores. Default: the revision's name.")]
            string? name,
        [Description(
            "Replay only records logged from this RFC 3339 time on, or from these comma-separated offsets, such as efficiency.events/3/42. A partial replay can be compared, but not promoted."
        )]
            ReplayBoundary? from,
        [Description("Replay only records logged before this time, or before these offsets.")] ReplayBoundary? to,
        [
            Range(1, 1_000_000),
            Description("The maximum records per second. By default, the replay yields to live events.")
        ]
            int? rate,
        [
            FromQuery(Name = "longest_duration_s"),
            Range(CountingRules.MinLimitMs / 1000, CountingRules.MaxLimitMs / 1000),
            Description("The longest event duration that the replay counts as work, in seconds.")
        ]
            int? longestS,
        [Description("Replay only these comma-separated topics. The replay can be promoted only if none is left out.")]
            string? topic,
        [Description("Repair stored events with this transform: the name of a Python file, without .py.")]
            string? repair,
        [
            FromQuery(Name = "repair_from"),
            Description("Repair the events whose own time is this RFC 3339 time or later.")
        ]
            Instant? repairFrom,
        [FromQuery(Name = "repair_to"), Description("Repair the events whose own time is before this one.")]
            Instant? repairTo,
        [FromQuery(Name = "repair_tenant"), Description("Repair only this tenant's events. Default: all tenants.")]
            string? repairTenant,
        CancellationToken cancellationToken
    )
    {
        if (name is not null && !IsName(name))
            return Problem.InvalidParameter(
                "name",
                $"must have 1 to {NameMax} letters, digits, dots, dashes and underscores, start with a letter or digit, and not start with rev_."
            );
        var topics = topic?.Split(',', StringSplitOptions.TrimEntries);
        if (topics?.Contains("") == true)
            return Problem.InvalidParameter("topic", "must be a topic name, or several separated by commas.");
        if ((from?.Offsets ?? to?.Offsets) is not null && (from?.Time ?? to?.Time) is not null)
            return Problem.InvalidParameter("to", "and from must both be times or both be offsets.");
        if (from?.Time is { } since && to?.Time is { } until && since >= until)
            return QueryTime.ReversedRange("invalid_range", since, until);
        Repair? change = null;
        if (repair is not null || repairFrom is not null || repairTo is not null || repairTenant is not null)
        {
            if (repair is null || !TransformName.IsValid(repair))
                return Problem.InvalidParameter("repair", TransformName.Requirement);
            if (
                (
                    from is not null ? "from"
                    : to is not null ? "to"
                    : topic is not null ? "topic"
                    : null
                ) is
                { } partial
            )
                return Problem.InvalidParameter(
                    partial,
                    "can't be used with a repair, which replays all events. Use repair_from and repair_to."
                );
            if (repairFrom is not { Utc: var first } || repairTo is not { Utc: var end })
                return Problem.InvalidParameter(
                    repairFrom is null ? "repair_from" : "repair_to",
                    "is required for a repair."
                );
            if (first >= end)
                return Problem.InvalidParameter("repair_to", "must be after repair_from.");
            change = new(repair, first, end, repairTenant, Checked: 0, Changed: 0, Version: null);
            if (change.CheckRange(await replays.RowsFromAsync(cancellationToken)) is { } error)
                return Problem.InvalidParameter("repair_from", $"is too early. {error}");
        }
        var request = new ReplayRequest(
            name,
            from?.Time,
            to?.Time,
            rate,
            longestS is { } s ? TimeSpan.FromSeconds(s) : null
        )
        {
            FromOffsets = from?.Offsets,
            ToOffsets = to?.Offsets,
            Topics = topics,
            Repair = change,
        };
        return await replays.RequestAsync(request, cancellationToken) is { } replay
            ? ReplayEndpoints.Json(await ReplayResponse.ReadAsync(replays, replay, cancellationToken), 202)
            : new Problem(
                409,
                "name_taken",
                $"A replay named {name} already exists. Choose another name, or discard it."
            );
    }

    static bool IsName(string name) =>
        name.Length is > 0 and <= NameMax
        && name.All(ReplayEndpoints.IsNameCharacter)
        && char.IsAsciiLetterOrDigit(name[0])
        && !name.StartsWith("rev_", StringComparison.Ordinal);
}

/// <summary>The start or end of a partial replay: a time, or offsets. Only offsets contain a slash.</summary>
sealed record ReplayBoundary(DateTime? Time, IReadOnlyList<TopicOffset>? Offsets) : IQueryValue
{
    public static bool TryParse(string? text, out ReplayBoundary? boundary)
    {
        boundary =
            Instant.TryParse(text, out var time) ? new(time.Utc, null)
            : TopicOffset.TryParseList(text ?? "", out var offsets) ? new(null, offsets)
            : null;
        return boundary is not null;
    }

    public static Problem? Check(string name, string text) =>
        TryParse(text, out _) ? null
        : !text.Contains('/') ? QueryTime.Invalid(name)
        : Problem.InvalidParameter(
            name,
            "must be a time, or offsets such as efficiency.events/3/42,efficiency.events/4/7, at most one per partition."
        );
}
