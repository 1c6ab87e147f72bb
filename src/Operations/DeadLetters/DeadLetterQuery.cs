using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Queries;

namespace Pipeline.Operations.DeadLetters;

/// <summary>The query parameters that select dead letters to list, group, redrive or discard.</summary>
sealed class DeadLetterQuery
{
    const int TextMax = 512;

    // These are properties because OpenAPI can't read the descriptions of a record's constructor parameters.
    [FromQuery(Name = "consumer"), MaxLength(TextMax)]
    [Description("The consumer that failed to process the record, such as events-postgres.")]
    public string? Consumer { get; init; }

    [FromQuery(Name = "topic"), MaxLength(TextMax), Description("The record's topic.")]
    public string? Topic { get; init; }

    [FromQuery(Name = "topic_id"), MaxLength(TextMax), Description("Kafka's id of the record's topic.")]
    public string? TopicId { get; init; }

    [FromQuery(Name = "partition"), Description("The record's partition.")]
    public int? Partition { get; init; }

    [FromQuery(Name = "offset")]
    [Description("The record's offset. With consumer, topic_id and partition, it selects one dead letter.")]
    public long? Offset { get; init; }

    [FromQuery(Name = "tenant"), MaxLength(TextMax), Description("The record's tenant.")]
    public string? Tenant { get; init; }

    [FromQuery(Name = "user_id"), MaxLength(TextMax), Description("Only the records of this user, within one tenant.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "stage"), AllowedValues("receiving", "processing", "sending")]
    [Description("Where the record failed: receiving, processing or sending.")]
    public string? Stage { get; init; }

    [FromQuery(Name = "kind"), AllowedValues("transient", "invalid", "fatal")]
    [Description("The kind of failure: transient, invalid or fatal.")]
    public string? Kind { get; init; }

    [FromQuery(Name = "reason"), MaxLength(TextMax), Description("A reason code, such as malformed_json.")]
    public string? Reason { get; init; }

    [FromQuery(Name = "fingerprint"), MaxLength(TextMax)]
    [Description("The fingerprint of a group. Dead letters with the same cause have the same fingerprint.")]
    public string? Fingerprint { get; init; }

    [FromQuery(Name = "from"), MaxLength(TextMax)]
    [Description("Only records that first failed at or after this RFC 3339 time.")]
    public Instant? From { get; init; }

    [FromQuery(Name = "to"), MaxLength(TextMax)]
    [Description("Only records that first failed before this RFC 3339 time.")]
    public Instant? To { get; init; }

    [FromQuery(Name = "days"), Range(1, TimeParameters.MaxDays)]
    [Description("Only records that first failed within this many days. Use it instead of from and to.")]
    public int? Days { get; init; }

    [
        FromQuery(Name = "state"),
        AllowedValues("open", "closed", "discarded", "all"),
        Description("open, closed (stored or discarded), discarded or all. Default open.")
    ]
    public string? State { get; init; }

    [FromQuery(Name = "limit"), Range(1, 500), Description("The page size, 1 to 500. Default 50.")]
    public int? Limit { get; init; }

    public required HttpContext Http { get; init; }

    [FromServices]
    public required Pseudonyms Pseudonyms { get; init; }

    [FromServices]
    public required TimeProvider Clock { get; init; }

    internal int PageSize => Limit ?? 50;

    /// <summary>Checks the rules that involve more than one parameter, or the caller.</summary>
    public Problem? Validate() =>
        (From, To) is ({ } from, { } to) && from.Utc > to.Utc
            ? QueryTime.ReversedRange("invalid_range", from.Utc, to.Utc)
        : Days is not null && (From ?? To) is not null
            ? Problem.InvalidParameter("days", "cannot be combined with from or to.")
        : CheckTenant(Http, Tenant);

    public DeadLetterFilter ToFilter()
    {
        // A user id identifies a person only within a tenant.
        var tenant = Tenant ?? (UserId is null ? Http.Caller().Shows : Http.Tenant());
        return new DeadLetterFilter(
            Consumer,
            Topic,
            Partition,
            tenant,
            Stage,
            Kind,
            Reason,
            Fingerprint,
            Days is { } days ? Clock.GetUtcNow().UtcDateTime.AddDays(-days) : From?.Utc,
            To?.Utc,
            Enum.Parse<DeadLetterState>(State ?? "open", ignoreCase: true),
            KnownTenantOnly: Http.Caller().Tenant is not null
        )
        {
            UserIds = UserId is null ? null : Pseudonyms.StoredIds(tenant!, UserId),
            TopicId = TopicId,
            Offset = Offset,
        };
    }

    /// <summary>Rejects a <c>tenant</c> parameter that the caller's key doesn't cover.</summary>
    public static Problem? CheckTenant(HttpContext http, string? requested) =>
        requested is null || http.Caller().Tenant is not { } own || own == requested
            ? null
            : new Problem(
                403,
                "tenant_bound",
                $"Your key is limited to tenant {own}. Omit the tenant parameter or use another key."
            )
            {
                Parameter = "tenant",
            };
}
