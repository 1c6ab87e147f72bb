using Confluent.Kafka;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Ingest.Status;

/// <summary>
/// Samples both ends of each partition's backlog for events with old timestamps (<see cref="OldWork"/>). Even a small,
/// recent backlog can contain such events, for example a few of last month's reviews that arrived a second ago.
/// </summary>
sealed class BacklogSampler(KafkaOptions kafka, TimeProvider clock) : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Limits concurrent searches, because each needs a thread and a Kafka consumer.</summary>
    readonly SemaphoreSlim _permits = new(2);

    /// <returns>True if a sample may contain old work, or if the backlog can't be read.</returns>
    public async Task<bool> MayHoldOldWorkAsync(
        string? tenant,
        StatusReading reading,
        CancellationToken cancellationToken
    )
    {
        var (status, topic, _) = reading;
        var cutoff = status.At - OldWork.Age;
        // Assume old work if the backlog predates the cutoff, or includes other topics, which Ingest can't sample.
        if (topic is null || status.EventsBehind != topic.Unstored?.Events || status.BehindSince < cutoff)
            return true;
        if (!await _permits.WaitAsync(Timeout, cancellationToken))
            return true;
        try
        {
            return await DedicatedThread.RunAsync(() => SampleHasOldWork(GetHead) || SampleHasOldWork(GetTail));
        }
        catch (Exception e) when (e is KafkaException or TimeoutException)
        {
            return true;
        }
        finally
        {
            _permits.Release();
        }

        bool SampleHasOldWork(Func<OffsetRange, OffsetRange> selectSample)
        {
            var ranges = topic.UnstoredRanges.ToDictionary(p => p.Key, p => selectSample(p.Value));
            // Labels and custom events don't count as old work, but other events that were sent with them may lie
            // between the samples. So ignore them only if the samples cover the whole backlog.
            var isWholeBacklog = topic.UnstoredRanges.All(p => GetHead(p.Value).End == GetTail(p.Value).Start);
            return EventRangeReader
                .Read<byte[]>(kafka, ranges, Timeout, clock, cancellationToken)
                .Any(message => MayBeOldWork(message, tenant, cutoff, isWholeBacklog));
        }
    }

    public void Dispose() => _permits.Dispose();

    static OffsetRange GetHead(OffsetRange range) =>
        range with
        {
            End = Math.Min(range.End, range.Start + OldWork.SampleSize),
        };

    static OffsetRange GetTail(OffsetRange range) =>
        range with
        {
            Start = Math.Max(GetHead(range).End, range.End - OldWork.SampleSize),
        };

    static bool MayBeOldWork(
        Message<byte[], byte[]> message,
        string? tenant,
        DateTimeOffset cutoff,
        bool isWholeBacklog
    )
    {
        // Skip other tenants' records. A record without a header may belong to any tenant, so it is checked.
        if (EventRangeReader.ReadTenant(message) is { } recordTenant && recordTenant != tenant)
            return false;
        // This may be a poison record, so use only the parser that Ingest already runs on every request.
        ParsedEvent parsed = default;
        return !RecordParser.TryParsePlain(message.Value, ref parsed)
            || (
                parsed.TimestampUs / 1000 < cutoff.ToUnixTimeMilliseconds()
                && !(isWholeBacklog && !parsed.Type.IsAggregated())
            );
    }
}
