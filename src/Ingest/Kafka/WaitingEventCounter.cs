using System.Text;
using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Ids;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Trail;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Kafka;

/// <summary>Counts a user's records in the part of the events topic that is not stored yet.</summary>
sealed class WaitingEventCounter(KafkaOptions options, StoredOffsetReader stored, TimeProvider clock) : IWaitingEvents
{
    const string State = "waiting";

    static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(10);

    public async Task<UserTrailEntry> CountAsync(UserTrailQuery query, CancellationToken cancellationToken)
    {
        using var topic = new TopicLog(options, clock);
        try
        {
            var described = await topic.DescribeAsync();
            var next = await stored.ReadAsync(described.Id, cancellationToken);
            var held = await topic.HeldAsync(described.Partitions);
            if (held.Count < described.Partitions)
                return Unknown("a partition has no leader");
            var unread = held.Select(h => (Partition: h.Key, Range: Unread(h.Value, next.GetValueOrDefault(h.Key))))
                .Where(p => p.Range.Start < p.Range.End)
                .ToDictionary(p => p.Partition, p => p.Range);
            return unread.Count == 0
                ? new UserTrailEntry(State, 0, "user")
                : await OwnThread.RunAsync(() => Scan(query, unread, cancellationToken));
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            topic.Recover(e);
            return Unknown(e.Message);
        }
    }

    static HeldOffsets Unread(HeldOffsets held, long next) => new(Math.Max(held.Start, next), held.End);

    static UserTrailEntry Unknown(string cause) => new(State, null, "user", Detail: $"Cannot read Kafka: {cause}");

    UserTrailEntry Scan(UserTrailQuery query, Dictionary<int, HeldOffsets> unread, CancellationToken cancellationToken)
    {
        var entry = new UserTrailEntry(State, 0, "user", Detail: "in Kafka; see pipeline lag and pipeline doctor");
        var hasKeyless = false;
        try
        {
            foreach (
                var message in EventRangeReader.Read<Ignore>(options, unread, ScanTimeout, clock, cancellationToken)
            )
                if (message.Key is null)
                    hasKeyless = hasKeyless || TenantOf(message) == query.Tenant;
                else if (IsOfUser(message, query))
                {
                    var time = RecordTime.Of(message.Timestamp.UnixTimestampMs);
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
        if (hasKeyless)
            return entry with { Detail = "the count may be too low, because some waiting records have no key" };
        return entry.Count == 0 ? entry with { Detail = "" } : entry;
    }

    /// <summary>
    /// Matches a record by its key, which must be the user id. The value is not parsed, because it may be a poison
    /// record.
    /// </summary>
    static bool IsOfUser(Message<byte[], Ignore> message, UserTrailQuery query) =>
        query.UserIds.Contains(IdText.Normal(Encoding.UTF8.GetString(message.Key)))
        && TenantOf(message) == query.Tenant;

    static string TenantOf(Message<byte[], Ignore> message) =>
        EventRangeReader.TenantOf(message) ?? Topics.DefaultTenant;
}
