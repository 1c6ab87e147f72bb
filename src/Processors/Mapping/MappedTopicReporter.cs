using Pipeline.Features.Transforms;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Mapping;

/// <summary>
/// Tells Ingest which topics are mapped. They stay in PostgreSQL while the processors are down, because their backlog
/// still makes results incomplete. A topic ends when a processor without it finds that no other one reports it.
/// </summary>
sealed class MappedTopicReporter(
    KafkaOptions kafka,
    MappingStore store,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<MappedTopicReporter> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan EndedAfter = TimeSpan.FromSeconds(30);

    readonly List<MappedTopic> _topics = kafka.MappedTopics.ConvertAll(t => new MappedTopic(
        t.Name,
        t.Tenant,
        t.Transform
    ));

    protected override TimeSpan Interval => EndedAfter / 3;

    protected override string FailureMessage => "Reporting the mapped topics failed, so the status may not show them.";

    protected override async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await schema.WaitAsync(cancellationToken);
        // After an outage of all processors, those that map topics get the time to start.
        if (_topics.Count == 0)
            await Task.Delay(EndedAfter, Clock, cancellationToken);
    }

    protected override Task RunOnceAsync(CancellationToken cancellationToken) =>
        store.RegisterAsync(_topics, EndedAfter, cancellationToken);

    /// <summary>A processor without mapped topics checks once.</summary>
    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _topics.Count > 0 ? Task.CompletedTask : Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
}
