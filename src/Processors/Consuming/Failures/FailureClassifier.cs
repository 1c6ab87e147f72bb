using Confluent.Kafka;
using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>The category of a failure, which determines how it is handled.</summary>
enum FailureKind
{
    /// <summary>A dependency is unavailable or slow, or a transaction had a conflict. A retry can succeed.</summary>
    Transient,

    /// <summary>The record can never be stored. It becomes a dead letter immediately, without a retry.</summary>
    Invalid,

    /// <summary>The partition must be reacquired, because it has a new owner or a commit is in doubt.</summary>
    Fenced,

    /// <summary>
    /// The topic was recreated, or records are missing or unreadable. The partition stops until an operator acts.
    /// </summary>
    Stopped,

    /// <summary>A bug or a configuration error. The process stops without committing the batch.</summary>
    Fatal,
}

/// <param name="Dependency">The dependency that failed (one of <see cref="Dependencies"/>), or null.</param>
/// <param name="IsRecognized">False for an unrecognized exception, which is treated as a bug.</param>
readonly record struct Failure(FailureKind Kind, string? Dependency = null, bool IsRecognized = true);

/// <summary>
/// Classifies the exceptions of a partition's processor. Analysis jobs have their own rules, in
/// <see cref="AnalysisJobs.JobOutcomes"/> and <see cref="Retries.RecordMessageHandler"/>.
/// </summary>
static class FailureClassifier
{
    public static Failure Classify(Exception exception) =>
        exception switch
        {
            DependencyUnavailableException unavailable => new Failure(FailureKind.Transient, unavailable.Dependency),
            PartitionMismatchException or UnreadableBatchException => new Failure(FailureKind.Stopped),
            RecordsChangedException => new Failure(FailureKind.Fenced, Dependencies.Kafka),
            FencedException => new Failure(FailureKind.Fenced, Dependencies.Postgres),
            TopicUnavailableException or KafkaException => new Failure(FailureKind.Transient, Dependencies.Kafka),
            TransformUnavailableException => new Failure(FailureKind.Transient),
            RabbitMqUnavailableException => new Failure(FailureKind.Transient, Dependencies.RabbitMq),
            InfluxUnavailableException => new Failure(FailureKind.Transient, Dependencies.Influx),
            InfluxRejectedException => new Failure(FailureKind.Invalid, Dependencies.Influx),
            Npgsql.NpgsqlException or System.Net.Sockets.SocketException or IOException or TimeoutException =>
                ClassifyPostgres(exception),
            _ when PostgresFaults.IsBrokenStatement(exception) => ClassifyPostgres(exception),
            ProcessorFaultyException => new Failure(FailureKind.Fatal),
            _ => new Failure(FailureKind.Fatal, IsRecognized: false),
        };

    /// <summary>
    /// Returns whether a circuit breaker should count the exception as a failure of its dependency. A rejected record,
    /// a fenced write, an unknown topic and a partition without a leader don't count, because the dependency did
    /// respond. The client reports a missing leader as the local error <c>Local_NoEnt</c>.
    /// </summary>
    public static bool IsDependencyFailure(Exception exception) =>
        exception switch
        {
            OperationCanceledException => false,
            TopicUnavailableException
            {
                InnerException: KafkaException { Error: { IsLocalError: false } or { Code: ErrorCode.Local_NoEnt } }
            } => false,
            _ => Classify(exception) is { Kind: FailureKind.Transient } or { IsRecognized: false },
        };

    static Failure ClassifyPostgres(Exception exception) =>
        new(
            PostgresFaults.Classify(exception) switch
            {
                StoreFault.Transient => FailureKind.Transient,
                StoreFault.Fenced => FailureKind.Fenced,
                StoreFault.Rejected => FailureKind.Invalid,
                _ => FailureKind.Fatal,
            },
            Dependencies.Postgres
        );
}
