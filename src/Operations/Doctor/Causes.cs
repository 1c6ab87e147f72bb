using Pipeline.Hosting.Health;

namespace Pipeline.Operations.Doctor;

/// <summary>The codes of the findings' causes, and how they relate to each other.</summary>
static class Causes
{
    public const string IngestDown = "ingest_down",
        ServerDown = "server_down",
        TopicMissing = "topic_missing",
        ProcessorsDown = "processors_down",
        PartitionStopped = "partition_stopped",
        Paused = "paused",
        ServerFailing = "server_failing",
        ConsumerFailing = "consumer_failing",
        RoleMissing = "role_missing",
        OpenTransaction = "open_transaction",
        BacklogFull = "backlog_full",
        RecordsLost = "records_lost",
        DeadLetterFlood = "dead_letter_flood",
        TrafficRule = "traffic_rule",
        EngineDown = "engine_down",
        AlertsUndelivered = "alerts_undelivered",
        ScheduleFailing = "schedule_failing",
        Connector = "connector",
        UnderReplicated = "under_replicated",
        BatchesWaiting = "batches_waiting",
        Retention = "retention",
        DiskUnknown = "disk_unknown",
        Other = "other",
        DeadLetters = "dead_letters",
        SourceRejected = "source_rejected";

    /// <summary>The causes that stop or lose records, worst first.</summary>
    static readonly string[] Critical =
    [
        IngestDown,
        ServerDown,
        TopicMissing,
        ProcessorsDown,
        PartitionStopped,
        Paused,
        ServerFailing,
        ConsumerFailing,
        RoleMissing,
        OpenTransaction,
        BacklogFull,
        RecordsLost,
        DeadLetterFlood,
    ];

    static readonly string[] Warnings =
    [
        TrafficRule,
        EngineDown,
        AlertsUndelivered,
        ScheduleFailing,
        Connector,
        UnderReplicated,
        BatchesWaiting,
        Retention,
        Other,
        DiskUnknown,
        DeadLetters,
        SourceRejected,
    ];

    /// <summary>Events reach PostgreSQL without these servers and roles.</summary>
    static readonly string[] Optional =
    [
        Dependencies.Influx,
        Dependencies.RabbitMq,
        "events-influx",
        "failures",
        "analysis",
        "results-postgres",
        "schedules",
        "engine",
    ];

    /// <summary>Queries fall back to the primary, so a replica's outage stops nothing.</summary>
    public static bool IsCritical(Finding finding) =>
        Critical.Contains(finding.Cause) && finding.Subject != Sinks.Postgres.ReadReplica.Key;

    /// <summary>Any website can cause a rejected request, so that must not fail a check.</summary>
    public static bool IsFault(Finding finding) => finding.Cause != SourceRejected;

    /// <summary>A sort key that puts what keeps events out of PostgreSQL first.</summary>
    public static (int Tier, int Index) Rank(Finding finding) =>
        IsCritical(finding)
            ? (Optional.Contains(finding.Subject) ? 1 : 0, Array.IndexOf(Critical, finding.Cause))
            : (2, Array.IndexOf([.. Critical, .. Warnings], finding.Cause));

    /// <summary>Whether <paramref name="finding"/> repeats or follows from <paramref name="worse"/>.</summary>
    public static bool IsExplainedBy(Finding finding, Finding worse) =>
        (finding.Cause, worse.Cause) switch
        {
            (Other, Other) => finding.What == worse.What,
            (ServerFailing or DiskUnknown, ServerDown) => finding.Subject == worse.Subject,
            (ServerFailing, TopicMissing) => finding.Subject == Dependencies.Kafka,
            (UnderReplicated or BatchesWaiting, ServerDown) => worse.Subject == Dependencies.Kafka,
            (ProcessorsDown, ProcessorsDown) => true,
            // After a clean shutdown, no heartbeat shows that the engine was in that processor.
            (EngineDown, ProcessorsDown) => Rank(worse).Tier == 0,
            (DeadLetters, DeadLetterFlood) => true,
            (Retention, ServerDown or ServerFailing) => Rank(worse).Tier == 0,
            // Retention waits for events that aren't stored.
            (Retention, Paused or PartitionStopped) => Rank(worse).Tier == 0 && finding.Subject != "last_error",
            _ => (finding.Cause, finding.Subject) == (worse.Cause, worse.Subject),
        };

    /// <returns>The name of the console's page on which an operator can fix the cause, or null.</returns>
    public static string? PageOf(string cause) =>
        cause switch
        {
            Paused or TrafficRule or RecordsLost => "status",
            DeadLetters or DeadLetterFlood => "dead-letters",
            ScheduleFailing => "alerts",
            Connector => "sources",
            _ => null,
        };
}
