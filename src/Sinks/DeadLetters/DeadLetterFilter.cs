namespace Pipeline.Sinks.DeadLetters;

/// <summary>A dead letter is open until its event is stored or an operator discards it.</summary>
enum DeadLetterState
{
    Open,
    Closed,
    Discarded,
    All,
}

/// <summary>Selects dead letters. Null matches any value.</summary>
/// <param name="From">The earliest time of the first failure, inclusive.</param>
/// <param name="To">The latest time of the first failure, exclusive.</param>
/// <param name="KnownTenantOnly">Excludes dead letters whose tenant could not be read.</param>
sealed record DeadLetterFilter(
    string? Consumer = null,
    string? Topic = null,
    int? Partition = null,
    string? Tenant = null,
    string? Stage = null,
    string? Kind = null,
    string? Reason = null,
    string? Fingerprint = null,
    DateTime? From = null,
    DateTime? To = null,
    DeadLetterState State = DeadLetterState.Open,
    bool KnownTenantOnly = false
)
{
    /// <summary>All ids of one user. <see cref="UserDeadLetters"/> applies this filter.</summary>
    public IReadOnlyList<string>? UserIds { get; init; }

    public string? TopicId { get; init; }

    public long? Offset { get; init; }

    /// <summary>
    /// An SQL condition that excludes dead letters whose real tenant is unknown. Those are stored under the topic's
    /// tenant.
    /// </summary>
    internal const string HasKnownTenant =
        "reason NOT IN ('invalid_header', 'unreadable_message', 'killed_processor', 'processor_failed')";

    internal void AddTo(WhereClause where)
    {
        where.Compare("consumer =", Consumer);
        where.Compare("topic =", Topic);
        where.Compare("topic_id =", TopicId);
        where.Compare("partition =", Partition);
        where.Compare("\"offset\" =", Offset);
        where.Compare("tenant =", Tenant);
        where.Compare("stage =", Stage);
        where.Compare("kind =", Kind);
        where.Compare("reason =", Reason);
        where.Compare("fingerprint =", Fingerprint);
        where.Compare("failed_first >=", From);
        where.Compare("failed_first <", To);
        if (KnownTenantOnly)
            where.And(HasKnownTenant);
        if (State != DeadLetterState.All)
            where.And(State == DeadLetterState.Open ? "closed_at IS NULL" : "closed_at IS NOT NULL");
        if (State == DeadLetterState.Discarded)
            where.And("discarded");
    }
}
