using Confluent.Kafka;
using Pipeline.Processors.Consuming.Cluster;

namespace Pipeline.Processors.Verification;

/// <summary>Compares a partition with its history, and records the offset from which Kafka has lost records.</summary>
/// <remarks>
/// <para>
/// The search must find the exact offset, because the ledger alone can't make a second read harmless. It doesn't know
/// dead letters, events that a traffic rule dropped, or ids that were derived in an earlier generation.
/// </para>
/// <para>
/// A record without a checksum is compared with its stored row's header or time. Records that have neither are read
/// again, and the ledger drops their copies. Compaction removes records too, and differently on each replica. So a
/// missing record is no difference, and an extra one is a difference only if no later record matches.
/// </para>
/// </remarks>
sealed partial class LossDetector(
    RecordScannerFactory createScanner,
    IHistoryStore store,
    ITopicMetadata metadata,
    KafkaOptions kafka,
    ILogger<LossDetector> log
)
{
    /// <summary>How many offsets are compared at a time.</summary>
    public int PageSize { get; init; } = 1000;

    /// <summary>
    /// Compares records backwards from an offset. After a mismatch, the scan continues until a page has a match and no
    /// mismatch, so its cost depends only on the size of the loss.
    /// </summary>
    /// <returns>
    /// The checksums of the last records before the offset, or null if a loss was found and the history has changed.
    /// </returns>
    public async Task<ChecksumRange?> CheckAsync(
        PartitionHistory history,
        long before,
        CancellationToken cancellationToken
    )
    {
        using var scanner = await createScanner(new(history.Topic, history.Partition), cancellationToken);
        return await CheckAsync(scanner, history, before, cancellationToken);
    }

    async Task<ChecksumRange?> CheckAsync(
        IRecordScanner scanner,
        PartitionHistory history,
        long before,
        CancellationToken cancellationToken
    )
    {
        var extent = await metadata.ReadExtentAsync(new(history.Topic, history.Partition));
        // Confirm the end offset with a second client, because a former leader may report a stale value.
        var hasLoss = extent.End < history.ReadTo && await scanner.ReadStableEndAsync() < history.ReadTo;
        ScannedRecord? lastSurvivingRecord = null;
        DateTime? rereadFrom = null;
        for (var next = hasLoss ? Math.Min(before, extent.End) : before; next > extent.Start; next -= PageSize)
        {
            var from = Math.Max(extent.Start, next - PageSize);
            var records = await scanner.ReadAsync(from, next, cancellationToken);
            var matches = await CompareAsync(history, records, cancellationToken);
            if (!hasLoss && before < history.Head && matches.Contains(RecordMatch.InGap))
            {
                // A record has appeared where the history has a gap. Only later records show whether this is a loss.
                if (await CheckAsync(scanner, history, history.Head, cancellationToken) is null)
                    return null;
                matches = matches.ConvertAll(match => match == RecordMatch.InGap ? RecordMatch.Unknown : match);
            }
            var hasMismatch = false;
            foreach (var (record, match) in records.Zip(matches).Reverse())
                if (match == RecordMatch.Same)
                    lastSurvivingRecord ??= record;
                else if (match == RecordMatch.Different || (match == RecordMatch.InGap && lastSurvivingRecord is null))
                    (hasLoss, hasMismatch, lastSurvivingRecord) = (true, true, null);
                else if (lastSurvivingRecord is null && !(rereadFrom < record.Time))
                    rereadFrom = record.Time;
            if (!hasLoss && records.Count > 0)
                return new(from, before, [.. records.Select(r => r.Offset)], [.. records.Select(r => r.Checksum)]);
            if (lastSurvivingRecord is not null && !hasMismatch)
                break;
        }
        if (!hasLoss)
            return new(Math.Min(extent.Start, before), before, [], []);
        await RecordLossAsync(
            history,
            new(lastSurvivingRecord?.Offset + 1 ?? extent.Start, lastSurvivingRecord?.Time, rereadFrom),
            cancellationToken
        );
        return null;
    }

    async Task<List<RecordMatch>> CompareAsync(
        PartitionHistory history,
        List<ScannedRecord> records,
        CancellationToken cancellationToken
    )
    {
        if (records.Count == 0)
            return [];
        var (from, next) = (records[0].Offset, records[^1].Offset + 1);
        var recorded = await store.ReadAsync(history, from, next, cancellationToken);
        var ranges = PartitionVerifier.EnsureCurrent(history, recorded).Ranges;
        var matches = records.ConvertAll(r =>
            ranges.FirstOrDefault(c => c.Covers(r.Offset))?.Compare(r.Offset, r.Checksum)
        );
        if (!matches.Contains(null))
            return [.. matches.Cast<RecordMatch>()];
        var origins = (await store.ReadOriginsAsync(history, from, next, cancellationToken))
            .Where(origin => origin.TopicId == history.GetGenerationId(origin.Offset))
            .ToLookup(origin => origin.Offset);
        return [.. records.Select((r, i) => matches[i] ?? Compare(r, origins[r.Offset].FirstOrDefault()))];
    }

    /// <summary>
    /// Compares a record with its stored row. A row doesn't always keep the producer's timestamp, so a different
    /// producer timestamp isn't a mismatch.
    /// </summary>
    static RecordMatch Compare(ScannedRecord record, StoredOrigin? stored)
    {
        if (stored is null)
            return RecordMatch.Unknown;
        if (stored.Header is not null)
            return stored.Header.SequenceEqual(record.IngestHeader ?? []) ? RecordMatch.Same : RecordMatch.Different;
        if (record.Time == stored.LoggedAt || record.Time == stored.ReceivedAt)
            return RecordMatch.Same;
        return stored.IsEvent && record.Timestamp.Type == TimestampType.LogAppendTime
            ? RecordMatch.Different
            : RecordMatch.Unknown;
    }

    async Task RecordLossAsync(PartitionHistory history, Divergence divergence, CancellationToken cancellationToken)
    {
        if (await metadata.ReadIdAsync(history.Topic) != history.TopicId)
            throw new TopicUnavailableException($"{history.Topic} was just recreated");
        var isEventTopic = kafka
            .Events.Select(t => t.Name)
            .Concat(kafka.MappedTopics.Select(t => t.Name))
            .Contains(history.Topic);
        if (await store.TryRecordLossAsync(history, divergence, isEventTopic, cancellationToken))
            LogLoss(log, history.ToString(), divergence.Offset, history.ReadTo);
    }

    [LoggerMessage(
        150,
        LogLevel.Error,
        "Kafka has lost the records of {Partition} from offset {From} on, which had been read up to {To}. The consumers go back to that offset. Records that were not yet read may be gone: run pipeline incidents list."
    )]
    static partial void LogLoss(ILogger log, string partition, long from, long to);
}
