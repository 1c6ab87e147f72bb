using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Status;

sealed class IngestHeartbeat(
    InstanceStore store,
    Registration registration,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<IngestHeartbeat> log
) : HeartbeatWorker(store, registration, schema, clock, log)
{
    /// <summary>
    /// Builds the heartbeat. It includes an empty <c>roads</c> object (the consumers), because older Ingest versions
    /// report a heartbeat without it as a faulty processor.
    /// </summary>
    protected override Heartbeat Describe() =>
        new(
            Heartbeat.OwnName,
            IngestHost.Version,
            StartedAt,
            [Heartbeat.IngestRole],
            [],
            [],
            new() { ["roads"] = new JsonObject() },
            []
        );
}
