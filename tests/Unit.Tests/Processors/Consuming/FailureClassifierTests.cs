using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class FailureClassifierTests
{
    static PostgresException State(string state) => new("m", "ERROR", "ERROR", state);

    public static TheoryData<Exception, object, string?> Cases =>
        new()
        {
            { State("40P01"), FailureKind.Transient, Dependencies.Postgres },
            { State("53100"), FailureKind.Transient, Dependencies.Postgres },
            { State("53300"), FailureKind.Transient, Dependencies.Postgres },
            { State("57P01"), FailureKind.Transient, Dependencies.Postgres },
            { State("22P05"), FailureKind.Invalid, Dependencies.Postgres },
            { State("54000"), FailureKind.Invalid, Dependencies.Postgres },
            { State("PL001"), FailureKind.Fenced, Dependencies.Postgres },
            { State("42P01"), FailureKind.Fatal, Dependencies.Postgres },
            { State("23505"), FailureKind.Fatal, Dependencies.Postgres },
            { new NpgsqlException("broken", new IOException()), FailureKind.Transient, Dependencies.Postgres },
            { new TimeoutException(), FailureKind.Transient, Dependencies.Postgres },
            { new FencedException("lost"), FailureKind.Fenced, Dependencies.Postgres },
            {
                new PartitionMismatchException(new ConsumerPartition("c", "t", "id", 0), "topic_changed", "m"),
                FailureKind.Stopped,
                null
            },
            { new TopicUnavailableException("none"), FailureKind.Transient, Dependencies.Kafka },
            { new KafkaException(ErrorCode.Local_AllBrokersDown), FailureKind.Transient, Dependencies.Kafka },
            { new InfluxUnavailableException("503"), FailureKind.Transient, Dependencies.Influx },
            { new InfluxRejectedException("400"), FailureKind.Invalid, Dependencies.Influx },
            {
                new DependencyUnavailableException(Dependencies.RabbitMq, TimeSpan.Zero),
                FailureKind.Transient,
                Dependencies.RabbitMq
            },
            { new ProcessorFaultyException("m", new InvalidOperationException()), FailureKind.Fatal, null },
            { new InvalidOperationException(), FailureKind.Fatal, null },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void Each_exception_maps_to_a_failure_kind_and_a_dependency(
        Exception exception,
        object kind,
        string? dependency
    )
    {
        var failure = FailureClassifier.Classify(exception);
        Assert.Equal(((FailureKind)kind, dependency), (failure.Kind, failure.Dependency));
    }

    [Fact]
    public void Only_an_unknown_exception_is_unrecognized() =>
        Assert.Equal(
            [typeof(InvalidOperationException)],
            Cases
                .Select(c => c.Data.Item1)
                .Where(e => !FailureClassifier.Classify(e).IsRecognized)
                .Select(e => e.GetType())
        );
}
