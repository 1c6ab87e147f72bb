namespace Pipeline.Operations.Retention;

/// <summary>
/// How long data is kept. These settings never remove aggregates, their totals, or dead letters. Section
/// <c>Pipeline:Retention</c>.
/// </summary>
sealed class RetentionOptions
{
    public const string Section = "Pipeline:Retention";

    /// <summary>
    /// How long PostgreSQL keeps raw events after the broker logged them, in every revision. They are dropped by whole
    /// weeks, so up to a week later. Default: forever. Without its rows, a time range can't be erased, events that
    /// Kafka no longer has can't be replayed, and different content under a known id counts as a duplicate.
    /// </summary>
    [Range(typeof(TimeSpan), "1.00:00:00", "36500.00:00:00")]
    public TimeSpan? Rows { get; set; }

    /// <summary>
    /// How long a managed topic keeps a record after PostgreSQL has stored it. A restore needs the records since its
    /// backup, so keep this longer than the time between two backups. Default 7 d.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "36500.00:00:00")]
    public TimeSpan Records { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The shortest time for which event ids are kept to detect duplicates. An id always stays as long as its row, and
    /// forever if a topic keeps records forever. Default: the longest retention of the event topics plus 7 days. A
    /// shorter value is rejected at startup.
    /// </summary>
    [Range(typeof(TimeSpan), "1.00:00:00", "36500.00:00:00")]
    public TimeSpan? Ledger { get; set; }

    /// <summary>
    /// How long InfluxDB keeps points, counted from their timestamps. It is set on the bucket, or on the database's
    /// default retention policy. At least 1 h. By default, InfluxDB's own setting is left unchanged.
    /// </summary>
    [Range(typeof(TimeSpan), "01:00:00", "36500.00:00:00")]
    public TimeSpan? Points { get; set; }

    /// <summary>How often the processors check for expired data. Default 1 h.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan Interval { get; set; } = TimeSpan.FromHours(1);
}
