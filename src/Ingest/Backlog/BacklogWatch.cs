using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Hosting;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Workers;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Polls how much of the topic events-postgres has not stored yet. It polls often when the topic has a size limit:
/// <see cref="TopicRoom"/> counts this process's events at once, but not those of other producers or what was stored.
/// </summary>
/// <remarks>It stops with the last requests, not after them: a request to a dead broker takes seconds.</remarks>
sealed class BacklogWatch(
    BacklogLook look,
    TopicBacklog backlog,
    IOptions<KafkaOptions> kafka,
    SharedClient<IAdminClient> admin,
    ILogger<BacklogWatch> log
) : PeriodicWorker(TimeProvider.System, log), IUpkeep
{
    static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(250);

    TopicLog? _topic;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(10);

    protected override string FailureMessage =>
        "Measuring the backlog of the events topic failed. Ingest uses the last known value.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        backlog.Room is not null || failures > 0 ? ShortInterval : Interval;

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            await look.LookAsync(_topic ??= new TopicLog(kafka.Value, Clock, admin), cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _topic?.Recover(e);
            throw;
        }
        finally
        {
            backlog.NoteLook();
        }
    }
}
