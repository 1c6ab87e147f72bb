using Pipeline.Hosting.Health;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Ingest.Status;

/// <summary>Describes Ingest for its performance snapshots.</summary>
static class IngestSnapshots
{
    public static SnapshotHost Describe(IServiceProvider services)
    {
        var (backlog, clock) = (
            services.GetRequiredService<TopicBacklog>(),
            services.GetRequiredService<TimeProvider>()
        );
        return new SnapshotHost(IngestHost.Version, "ingest", () => Retention(backlog, clock.GetUtcNow()));
    }

    static IEnumerable<Reserve> Retention(TopicBacklog backlog, DateTimeOffset now)
    {
        if (backlog.StoreBy - now is { } time)
            yield return new Reserve(Reserve.RetentionSeconds, Dependencies.Kafka, Left: Math.Round(time.TotalSeconds));
        if (backlog.Room is { } room)
            yield return new Reserve(
                Reserve.RetentionBytes,
                Dependencies.Kafka,
                Left: room.KeptBytes - room.UnreadBytes
            );
    }
}
