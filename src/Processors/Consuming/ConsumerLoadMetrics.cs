using System.Diagnostics.Metrics;

namespace Pipeline.Processors.Consuming;

/// <summary>The metrics that show where the consumers spend their time.</summary>
static class ConsumerLoadMetrics
{
    public static void Add(Meter meter, IEnumerable<ConsumerHost> consumers)
    {
        meter.CreateObservableGauge(
            "pipeline_process_workers",
            () => consumers.Select(c => new Measurement<int>(c.MaxConcurrentBatches, Label("road", c.Name))),
            description: "How many batches a consumer may process at a time."
        );
        meter.CreateObservableGauge(
            "pipeline_process_partitions",
            () => consumers.SelectMany(PartitionsByState),
            description: "Partitions assigned to a consumer, by state."
        );
        meter.CreateObservableCounter(
            "pipeline_process_busy_seconds",
            () => consumers.SelectMany(BusyByPartition),
            description: "Time spent processing batches, by consumer and partition."
        );
        meter.CreateObservableCounter(
            "pipeline_process_wait_seconds",
            () => consumers.SelectMany(WaitsByServer),
            description: "Time that batches spent in calls to a server, by consumer and dependency."
        );
    }

    static IEnumerable<Measurement<int>> PartitionsByState(ConsumerHost consumer) =>
        Enum.GetValues<PartitionState>()
            .Select(state => new Measurement<int>(
                consumer.Workers.Count(w => w.State == state),
                Label("road", consumer.Name),
                Label("state", state.ToString().ToLowerInvariant())
            ));

    static IEnumerable<Measurement<double>> BusyByPartition(ConsumerHost consumer) =>
        consumer.Workers.Select(w => new Measurement<double>(
            w.Busy.Seconds,
            Label("road", consumer.Name),
            Label("partition", $"{w.Partition.Topic}-{w.Partition.Partition.Value}")
        ));

    static IEnumerable<Measurement<double>> WaitsByServer(ConsumerHost consumer) =>
        consumer.Waits.ByServer.Select(server => new Measurement<double>(
            server.Value.Seconds,
            Label("road", consumer.Name),
            Label("dependency", server.Key)
        ));

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
