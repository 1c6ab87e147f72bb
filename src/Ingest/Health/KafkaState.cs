using System.Diagnostics.Metrics;
using Confluent.Kafka;

namespace Pipeline.Ingest.Health;

/// <summary>Tracks early signs of Kafka problems, such as one unreachable broker or lagging replicas.</summary>
sealed class KafkaState
{
    readonly Counter<long> _errors;
    readonly TimeProvider _clock;

    public KafkaState(IMeterFactory meters, TimeProvider clock)
    {
        _clock = clock;
        var meter = meters.Create(IngestMetrics.MeterName);
        _errors = meter.CreateCounter<long>(
            "pipeline_ingest_client_errors",
            description: "Kafka client errors, by error code. The client recovers automatically."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_under_replicated_partitions",
            () => UnderReplicatedPartitions,
            description: "Partitions of the events topic that have replicas out of sync."
        );
    }

    public ClientError? LastError { get; private set; }

    public int UnderReplicatedPartitions { get; set; }

    /// <summary>Publishes 0 for the errors of a lost broker, so that <c>increase()</c> sees the first error.</summary>
    public void InitializeCounters()
    {
        foreach (
            var code in (ErrorCode[])
                [ErrorCode.Local_Transport, ErrorCode.Local_AllBrokersDown, ErrorCode.Local_Resolve]
        )
            _errors.Add(0, new KeyValuePair<string, object?>("code", code.ToString()));
    }

    public void RecordError(Error error)
    {
        LastError = new ClientError(error.Reason, _clock.GetUtcNow());
        _errors.Add(1, new KeyValuePair<string, object?>("code", error.Code.ToString()));
    }
}

/// <summary>An error that the Kafka client reported, such as a lost connection.</summary>
sealed record ClientError(string LastError, DateTimeOffset LastErrorAt);
