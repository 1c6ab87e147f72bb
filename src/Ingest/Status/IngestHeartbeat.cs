using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Status;

sealed class IngestHeartbeat(
    InstanceStore store,
    Registration registration,
    TopicBacklog backlog,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<IngestHeartbeat> log
) : HeartbeatWorker(store, registration, schema, clock, log)
{
    /// <summary>
    /// Builds the heartbeat. Older Ingest versions report a faulty processor if the <c>roads</c> field (the consumers)
    /// is missing, so the heartbeat includes an empty one.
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
            [],
            AcceptedPerS: backlog.AcceptedPerSecond
        );
}
