using System.Text.Json.Nodes;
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
    /// <summary>An Ingest of an earlier build reports a heartbeat without <c>roads</c> as a faulty processor.</summary>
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
