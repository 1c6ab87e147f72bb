using Pipeline.Features.Transforms;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Mapping;

/// <summary>
/// Tells Ingest which topics are mapped. They stay in PostgreSQL while the processors are down, because their backlog
/// still makes results incomplete. The report is repeated, because a restore can lose it.
/// </summary>
sealed class MappedTopicReporter(
    KafkaOptions kafka,
    MappingStore store,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<MappedTopicReporter> log
) : PeriodicWorker(clock, log), IUpkeep
{
    readonly List<MappedTopic> _topics = kafka.MappedTopics.ConvertAll(t => new MappedTopic(
        t.Name,
        t.Tenant,
        t.Transform
    ));

    protected override TimeSpan Interval => TimeSpan.FromSeconds(10);

    protected override string FailureMessage => "Reporting the mapped topics failed, so the status may not show them.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task RunOnceAsync(CancellationToken cancellationToken) =>
        store.RegisterAsync(_topics, cancellationToken);
}
