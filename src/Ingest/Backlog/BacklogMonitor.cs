using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Workers;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Polls the backlog of the events topic. The interval is short if the topic has a size limit, because
/// <see cref="TopicCapacity"/> needs current offsets to track other producers and the consumer's progress.
/// </summary>
/// <remarks>
/// At shutdown, the monitor stops without waiting for HTTP requests to drain. A call to an unavailable broker takes
/// seconds and would otherwise delay the exit.
/// </remarks>
sealed class BacklogMonitor(
    BacklogProbe probe,
    TopicBacklog backlog,
    IOptions<KafkaOptions> kafka,
    SharedClient<IAdminClient> admin,
    ILogger<BacklogMonitor> log
) : PeriodicWorker(TimeProvider.System, log), IUpkeep
{
    static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(250);

    TopicInspector? _topic;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(10);

    protected override string FailureMessage =>
        "Measuring the backlog of the events topic failed. Ingest uses the last known value.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        backlog.Capacity is not null || failures > 0 ? ShortInterval : Interval;

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            await probe.ProbeAsync(_topic ??= new TopicInspector(kafka.Value, Clock, admin), cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _topic?.Recover(e);
            throw;
        }
        finally
        {
            backlog.MarkProbed();
        }
    }
}
