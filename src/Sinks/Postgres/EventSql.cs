namespace Pipeline.Sinks.Postgres;

/// <summary>SQL fragments about stored events that several features share.</summary>
static class EventSql
{
    /// <summary>
    /// How much later than its Kafka timestamp an event's time can be: a day of clock skew for the sender, plus an hour
    /// for the servers. Table <c>events</c> is partitioned by Kafka timestamp, so queries by event time use this limit
    /// to skip earlier weeks.
    /// </summary>
    public const string MaxSkew = "interval '25 hours'";

    /// <summary>A condition: the row of <c>events</c> is neither a label nor a custom event.</summary>
    public const string IsAggregated = "event_type NOT IN (8, 9)";

    /// <summary>A condition: <c>e.event_id</c> comes from <see cref="Contracts.Events.EventIdentity.OfSource"/>.</summary>
    public const string IsImported = """
        (e.event_id >= '73726300-0000-0000-0000-000000000000' AND e.event_id < '73726400-0000-0000-0000-000000000000'
            AND get_byte(uuid_send(e.event_id), 6) >> 4 = 8)
        """;
}
