using System.Text.Json.Serialization;
using Pipeline.Hosting.Health;

namespace Pipeline.Operations.Doctor;

/// <summary>The kinds of problems, worst first. Those up to dead_letter_flood stop or lose records.</summary>
[JsonConverter(typeof(CauseConverter))]
enum Cause
{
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
}

sealed class CauseConverter() : JsonStringEnumConverter<Cause>(JsonNamingPolicy.SnakeCaseLower);

/// <summary>How the causes of findings relate to each other.</summary>
static class Causes
{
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
        finding.Cause <= Cause.DeadLetterFlood && finding.Subject != Sinks.Postgres.ReadReplica.Key;

    /// <summary>Any website can cause a rejected request, so that must not fail a check.</summary>
    public static bool IsFault(Finding finding) => finding.Cause != Cause.SourceRejected;

    /// <summary>A sort key that puts what keeps events out of PostgreSQL first.</summary>
    public static (int Tier, Cause Cause) Rank(Finding finding) =>
        (
            !IsCritical(finding) ? 2
            : Optional.Contains(finding.Subject) ? 1
            : 0,
            finding.Cause
        );

    /// <summary>Whether <paramref name="finding"/> repeats or follows from <paramref name="worse"/>.</summary>
    public static bool IsExplainedBy(Finding finding, Finding worse) =>
        (finding.Cause, worse.Cause) switch
        {
            (Cause.Other, Cause.Other) => finding.What == worse.What,
            (Cause.ServerFailing or Cause.DiskUnknown, Cause.ServerDown) => finding.Subject == worse.Subject,
            (Cause.ServerFailing, Cause.TopicMissing) => finding.Subject == Dependencies.Kafka,
            (Cause.UnderReplicated or Cause.BatchesWaiting, Cause.ServerDown) => worse.Subject == Dependencies.Kafka,
            (Cause.ProcessorsDown, Cause.ProcessorsDown) => true,
            // After a clean shutdown, no heartbeat shows that the engine was in that processor.
            (Cause.EngineDown, Cause.ProcessorsDown) => Rank(worse).Tier == 0,
            (Cause.DeadLetters, Cause.DeadLetterFlood) => true,
            (Cause.Retention, Cause.ServerDown or Cause.ServerFailing) => Rank(worse).Tier == 0,
            // Retention waits for events that aren't stored.
            (Cause.Retention, Cause.Paused or Cause.PartitionStopped) => Rank(worse).Tier == 0
                && finding.Subject != "last_error",
            _ => (finding.Cause, finding.Subject) == (worse.Cause, worse.Subject),
        };

    /// <returns>The name of the console's page on which an operator can fix the cause, or null.</returns>
    public static string? PageOf(Cause cause) =>
        cause switch
        {
            Cause.Paused or Cause.TrafficRule or Cause.RecordsLost => "status",
            Cause.DeadLetters or Cause.DeadLetterFlood => "dead-letters",
            Cause.ScheduleFailing => "alerts",
            Cause.Connector => "sources",
            _ => null,
        };
}
