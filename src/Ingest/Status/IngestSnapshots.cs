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
        return new SnapshotHost(IngestHost.Version, "ingest", () => GetRetentionHeadroom(backlog, clock.GetUtcNow()));
    }

    static IEnumerable<Reserve> GetRetentionHeadroom(TopicBacklog backlog, DateTimeOffset now)
    {
        if (backlog.StoreDeadline - now is { } time)
            yield return new Reserve(Reserve.RetentionSeconds, Dependencies.Kafka, Left: Math.Round(time.TotalSeconds));
        if (backlog.Capacity is { } capacity)
            yield return new Reserve(
                Reserve.RetentionBytes,
                Dependencies.Kafka,
                Left: capacity.RetentionBytes - capacity.BacklogBytes
            );
    }
}
