using Pipeline.Hosting.Privacy;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Status;

sealed class IngestHeartbeat(
    InstanceStore store,
    Registration registration,
    TopicBacklog backlog,
    PrivacyRules privacy,
    KafkaOptions kafka,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<IngestHeartbeat> log
) : HeartbeatWorker(store, registration, schema, clock, log)
{
    protected override Heartbeat Describe() =>
        new(Heartbeat.OwnName, IngestHost.Version, StartedAt, [Heartbeat.IngestRole])
        {
            AcceptedPerS = backlog.AcceptedPerSecond,
            Privacy = privacy.Digest,
            EventsTopic = kafka.EventsTopic,
        };
}
