using System.ComponentModel.DataAnnotations;
using Pipeline.Hosting.Lifetime;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Advisor.Tuning;

namespace Pipeline.Processors;

static class Roles
{
    public const string EventsPostgres = "events-postgres";
    public const string EventsInflux = "events-influx";

    /// <summary>Publishes every consumer's dead letters to RabbitMQ, and stores those that RabbitMQ delivers.</summary>
    public const string Failures = "failures";

    /// <summary>Serves analysis requests over HTTP and gRPC.</summary>
    public const string Engine = "engine";

    /// <summary>
    /// Includes <see cref="Engine"/>, and also runs analysis jobs from Kafka. Retries and priorities need RabbitMQ.
    /// </summary>
    public const string Analysis = "analysis";

    /// <summary>Stores the results of analysis jobs in PostgreSQL.</summary>
    public const string ResultsPostgres = "results-postgres";

    /// <summary>Submits scheduled analyses when they are due, and writes their results to InfluxDB.</summary>
    public const string Schedules = "schedules";

    public static readonly string[] All =
    [
        EventsPostgres,
        EventsInflux,
        Failures,
        Engine,
        Analysis,
        ResultsPostgres,
        Schedules,
    ];

    /// <summary>The default roles. Analysis is opt-in, because it needs a Python interpreter and more memory.</summary>
    public static readonly string[] Default = [EventsPostgres, EventsInflux, Failures];
}

/// <summary>The roles of a processor and its limits. Section <c>Pipeline:Processors</c>.</summary>
sealed class ProcessorsOptions : IValidatableObject, ITunableSettings
{
    public const string Section = "Pipeline:Processors";

    /// <summary>
    /// Comma-separated roles of this process. Default: events-postgres,events-influx,failures. The others are engine,
    /// analysis, results-postgres and schedules.
    /// </summary>
    public string Roles { get; set; } = string.Join(',', Processors.Roles.Default);

    /// <summary>
    /// The maximum number of events in a batch. Default 5,000. With 1 GiB of memory or
    /// more, events-influx doubles the four batch and queue sizes, unless one of them is set or auto-tuning is on.
    /// </summary>
    [Range(1, 50_000)]
    public int BatchEventsMax { get; set; } = 5000;

    /// <summary>The maximum size of a batch. Each record counts as its value plus 700 bytes. Default 8 MiB.</summary>
    [Range(1024, 64 * 1024 * 1024)]
    public int BatchBytesMax { get; set; } = 8 * 1024 * 1024;

    /// <summary>
    /// The average time between two transactions for small batches, which all partitions share. Up to 3 s of it is
    /// saved in quiet times, so that occasional records don't wait. A shorter time costs more CPU. Writes to InfluxDB
    /// wait five times as long, and results of analysis jobs a quarter as long. Default 200 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:00:10")]
    public TimeSpan BatchLinger { get; set; } = TimeSpan.FromMilliseconds(BatchSettings.DefaultLingerMs);

    /// <summary>How many records a partition queues in memory before it is paused. Default 6,000.</summary>
    [Range(1, 1_000_000)]
    public int QueueRecordsMax { get; set; } = 6000;

    /// <summary>
    /// How many bytes a partition queues in memory before it is paused. Each record counts as its value plus 700 bytes.
    /// Default 6 MiB.
    /// </summary>
    [Range(1024, 256 * 1024 * 1024)]
    public int QueueBytesMax { get; set; } = 6 * 1024 * 1024;

    /// <summary>
    /// How many batches a consumer processes concurrently, across all its partitions. The analysis role has its own
    /// setting in Pipeline:Analysis. Default 3.
    /// </summary>
    [Range(1, 64)]
    public int ConcurrentBatchesMax { get; set; } = 3;

    /// <summary>
    /// How long parsing and computing a batch may take before the process exits. Time spent waiting for a database
    /// doesn't count. Default 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "01:00:00")]
    public TimeSpan ProcessingDeadline { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How many records per minute may become dead letters because of an unexpected exception. One more stops the
    /// process. Default 100.
    /// </summary>
    [Range(1, 1_000_000)]
    public int FaultyRecordsMax { get; set; } = 100;

    /// <summary>
    /// How often days that have ended or changed are rolled up. During a backlog, the rollup runs at most a tenth of the
    /// time. Default 1 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan DaysInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How far the time spent on annotation tasks may lag behind. Each update rereads the person's whole day. Default
    /// 20 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "1.00:00:00")]
    public TimeSpan TaskTimesInterval { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// How long a processor keeps consuming after a shutdown signal, while <c>/health/ready</c> already fails. Default
    /// 0, because its work comes from Kafka and not through a load balancer.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:05:00")]
    public TimeSpan StopDelay { get; set; }

    /// <summary>How long a shutdown waits for batches in progress, after <c>StopDelay</c>. Default 15 s.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
    public TimeSpan StopBudget { get; set; } = TimeSpan.FromSeconds(15);

    public StopTimes StopTimes => new(StopDelay, StopBudget);

    public IReadOnlySet<string> RoleSet =>
        Roles
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .ToHashSet(StringComparer.Ordinal);

    internal ProcessorsOptions Copy() => (ProcessorsOptions)MemberwiseClone();

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (var role in RoleSet.Except(Processors.Roles.All))
            yield return new ValidationResult(
                $"Unknown role {role}. Expected one of {string.Join(", ", Processors.Roles.All)}.",
                [nameof(Roles)]
            );
        if (RoleSet.Count == 0)
            yield return new ValidationResult("At least one role is needed.", [nameof(Roles)]);
    }
}
