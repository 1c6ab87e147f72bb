using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Trail;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Kafka;

/// <summary>Counts a user's records in the part of the events topic that is not stored yet.</summary>
sealed class WaitingEventCounter(KafkaOptions options, StoredOffsetReader offsetReader, TimeProvider clock)
    : IWaitingEvents
{
    const string State = "waiting";

    static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(10);

    public async Task<UserTrailEntry> CountAsync(UserTrailQuery query, CancellationToken cancellationToken)
    {
        using var topic = new TopicInspector(options, clock);
        try
        {
            var description = await topic.DescribeAsync();
            var nextOffsets = await offsetReader.ReadAsync(description.Id, cancellationToken);
            var ranges = await topic.GetOffsetRangesAsync(description.Partitions);
            if (ranges.Count < description.Partitions)
                return Unknown("a partition has no leader");
            var unstored = ranges
                .Select(r => (Partition: r.Key, Range: GetUnstoredRange(r.Value, nextOffsets.GetValueOrDefault(r.Key))))
                .Where(p => p.Range.Start < p.Range.End)
                .ToDictionary(p => p.Partition, p => p.Range);
            return unstored.Count == 0
                ? new UserTrailEntry(State, 0, "user")
                : await DedicatedThread.RunAsync(() => Scan(query, unstored, cancellationToken));
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            topic.Recover(e);
            return Unknown(e.Message);
        }
    }

    static OffsetRange GetUnstoredRange(OffsetRange range, long nextOffset) =>
        new(Math.Max(range.Start, nextOffset), range.End);

    static UserTrailEntry Unknown(string cause) => new(State, null, "user", Detail: $"Cannot read Kafka: {cause}");

    UserTrailEntry Scan(
        UserTrailQuery query,
        Dictionary<int, OffsetRange> unstored,
        CancellationToken cancellationToken
    )
    {
        var entry = new UserTrailEntry(State, 0, "user", Detail: "in Kafka; see pipeline lag and pipeline doctor");
        var hasRecordWithoutKey = false;
        try
        {
            foreach (
                var message in EventRangeReader.Read<Ignore>(options, unstored, ScanTimeout, clock, cancellationToken)
            )
                if (message.Key is null)
                    hasRecordWithoutKey = hasRecordWithoutKey || ReadTenant(message) == query.Tenant;
                else if (BelongsToUser(message, query))
                {
                    var time = RecordTime.FromUnixMs(message.Timestamp.UnixTimestampMs);
                    entry = entry with
                    {
                        Count = entry.Count + 1,
                        From = entry.From < time ? entry.From : time,
                        To = entry.To > time ? entry.To : time,
                    };
                }
        }
        catch (TimeoutException)
        {
            return entry with
            {
                Detail = "the count may be too low, because reading the backlog timed out; see pipeline lag",
            };
        }
        if (hasRecordWithoutKey)
            return entry with { Detail = "the count may be too low, because some waiting records have no key" };
        return entry.Count == 0 ? entry with { Detail = "" } : entry;
    }

    /// <summary>
    /// Matches by the record's key, which is the user id by contract. The value isn't parsed, because it may be what
    /// crashes the processors.
    /// </summary>
    static bool BelongsToUser(Message<byte[], Ignore> message, UserTrailQuery query) =>
        query.UserIds.Contains(IdText.Normal(Encoding.UTF8.GetString(message.Key)))
        && ReadTenant(message) == query.Tenant;

    static string ReadTenant(Message<byte[], Ignore> message) =>
        EventRangeReader.ReadTenant(message) ?? Topics.DefaultTenant;
}
