using System.Text.Unicode;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Operations.DeadLetters;

/// <summary>Lets operators inspect the records that could not be stored.</summary>
static class DeadLetterEndpoints
{
    public const string CursorDescription = "The next_cursor of the previous response.";

    public static IServiceCollection AddDeadLetters(this IServiceCollection services) =>
        services
            .AddOnQueryPool<DeadLetterReader>()
            .AddOnQueryPool<DeadLetterBatches>()
            .AddOnQueryPool<EventConflicts>()
            .AddOnQueryPool<PendingRedrives>()
            .AddSingleton<Redriver>();

    public static void MapDeadLetters(this IEndpointRouteBuilder operations)
    {
        // The inner store filter turns a database error into a 503 that the audit filter can record.
        var deadLetters = operations.MapGroup("dead-letters").AddEndpointFilter<StoreFilter>();
        var filtered = deadLetters.MapGroup("").CheckQuery(alwaysAllowCacheBusters: true);
        filtered
            .MapLazyGet("", ListAsync)
            .WithName("ListDeadLetters")
            .WithSummary("List dead letters, newest first, with large records truncated")
            .Produces<DeadLetterPage>()
            .ProducesProblems(400, 503);
        filtered
            .MapLazyGet("groups", GroupAsync)
            .WithName("GroupDeadLetters")
            .WithSummary("Group dead letters by cause, most frequent first")
            .Produces<DeadLetterGroups>()
            .ProducesProblems(400, 503);
        deadLetters
            .MapLazyGet("{consumer}/{topic_id}/{partition}/{offset}", FindAsync)
            .WithName("GetDeadLetter")
            .WithSummary("Get one dead letter with its complete record")
            .Produces<StoredDeadLetter>()
            .ProducesProblems(400, 404, 503);
        filtered.MapRedrive();
    }

    /// <summary>Parses a record's position in a path. A route constraint would return 404 instead of 400.</summary>
    public static Problem? ParsePosition(string partition, string offset, out (int Partition, long Offset) position)
    {
        position = default;
        return !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out position.Partition)
                ? Problem.InvalidParameter("partition", "must be a whole number, 0 or greater.")
            : !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out position.Offset)
                ? Problem.InvalidParameter("offset", "must be a whole number, 0 or greater.")
            : null;
    }

    static async Task<Results<JsonHttpResult<DeadLetterPage>, Problem>> ListAsync(
        [AsParameters] DeadLetterQuery query,
        [Description(CursorDescription)] Cursor<DeadLetterCursor>? cursor,
        DeadLetterReader reader,
        CancellationToken cancellationToken
    ) =>
        query.Validate() is { } problem
            ? problem
            : Json(await reader.ListAsync(query.ToFilter(), query.PageSize, cursor?.After, cancellationToken));

    static async Task<Results<JsonHttpResult<DeadLetterGroups>, Problem>> GroupAsync(
        [AsParameters] DeadLetterQuery query,
        [FromQuery(Name = "by_tenant"), Description("Give each tenant its own groups. Default false.")] bool? byTenant,
        DeadLetterReader reader,
        CancellationToken cancellationToken
    ) =>
        query.Validate() is { } problem
            ? problem
            : Json(await reader.GroupAsync(query.ToFilter(), query.PageSize, cancellationToken, byTenant ?? false));

    static async Task<Results<JsonHttpResult<StoredDeadLetter>, Problem>> FindAsync(
        string consumer,
        [FromRoute(Name = "topic_id")] string topicId,
        string partition,
        string offset,
        HttpContext http,
        DeadLetterReader reader
    )
    {
        if (ParsePosition(partition, offset, out var at) is { } problem)
            return problem;
        // Kestrel doesn't decode %2F in a path, and Kafka's topic ids are base64, which may contain slashes.
        var position = new DeadLetterPosition(
            Uri.UnescapeDataString(consumer),
            Uri.UnescapeDataString(topicId),
            at.Partition,
            at.Offset
        );
        var deadLetter = position.Consumer.Concat(position.TopicId).Any(char.IsControl)
            ? null
            : await reader.FindAsync(position, http.RequestAborted, http.Caller().Tenant);
        return deadLetter is null
            ? new Problem(
                404,
                "no_such_dead_letter",
                "No dead letter has this consumer, topic id, partition and offset."
            )
            : Json(deadLetter with { EventText = UnwrapEvent(deadLetter) });
    }

    /// <returns>Null if the record has no envelope, or if its content isn't text.</returns>
    static string? UnwrapEvent(StoredDeadLetter deadLetter)
    {
        if (deadLetter.Value is not { } value || DeadLetterUser.IsUnsafeToParse(deadLetter.Reason))
            return null;
        ParsedEvent parsed = default;
        var content = RecordParser.Parse(value, deadLetter.Headers.Select(h => h.ToPair()), ref parsed).Event;
        return content != value && Utf8.IsValid(content) ? Encoding.UTF8.GetString(content) : null;
    }

    static JsonHttpResult<T> Json<T>(T response) => TypedResults.Json(response, ApiJson.Options);
}
