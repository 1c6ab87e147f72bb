using Confluent.Kafka;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;

namespace Pipeline.Processors.Verification;

/// <summary>
/// Specifies what a consumer does if its position is past the head (the end) of the partition's checksum history.
/// </summary>
enum PastHeadAction
{
    /// <summary>Reacquire the partition, which realigns the position and the head. Used by events-postgres.</summary>
    Reacquire,

    /// <summary>
    /// Continue unchecked, and leave the checksums to events-postgres. Used by the other event consumers.
    /// </summary>
    Continue,

    /// <summary>Move the head to the consumer's start position. Used by the only consumer of a topic.</summary>
    MoveHead,
}

delegate PartitionVerifier PartitionVerifierFactory(TopicPartition partition, PastHeadAction pastHeadAction);

/// <summary>
/// Verifies the records that one consumer reads against the partition's checksum history (see
/// src/Processors/README.md). Call <see cref="OpenAsync"/> and then <see cref="StartAsync"/> for each acquisition, and
/// <see cref="VerifyAsync"/> for each batch.
/// </summary>
sealed class PartitionVerifier(
    TopicPartition partition,
    PastHeadAction pastHeadAction,
    IHistoryStore store,
    ITopicMetadata metadata,
    LossDetector detector
)
{
    PartitionHistory _history = null!;
    PartitionExtent _extent;
    long? _mismatchOffset;
    bool _isAnchorInvalid;

    /// <summary>The history, with its head as of the last read or append.</summary>
    public PartitionHistory History => _history;

    /// <summary>Whether the consumer started without a record to compare, and hasn't read one since.</summary>
    public bool IsAnchorExpired { get; private set; }

    /// <summary>The offset at which the generation that is being read ends.</summary>
    public long GenerationEnd { get; private set; } = long.MaxValue;

    /// <summary>The last generation that this consumer finished. The committed offset may lag behind.</summary>
    public string? FinishedGenerationId { get; private set; }

    public void FinishGeneration() => FinishedGenerationId = _history.GetGenerationId(GenerationEnd - 1);

    /// <summary>
    /// Reads the history. It first checks for a loss and records it, if the partition is too short, a batch mismatched,
    /// or stored records have no checksums.
    /// </summary>
    public async Task<(PartitionHistory History, PartitionExtent Extent)> OpenAsync(
        string topicId,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            // Read the history first. Otherwise another consumer could extend it past the end offset in between.
            _history = await store.OpenAsync(partition.Topic, topicId, partition.Partition, cancellationToken);
            _extent = await metadata.ReadExtentAsync(partition);
            var lacksChecksums = _history.StoredTo > Math.Max(_history.Head, _extent.Start);
            if (_mismatchOffset is null && _extent.End >= _history.ReadTo && !lacksChecksums)
                return (_history, _extent);
            var before = Math.Min(_mismatchOffset + 1 ?? long.MaxValue, _history.ReadTo);
            var page = await detector.CheckAsync(_history, before, cancellationToken);
            _mismatchOffset = null;
            if (page is null)
                continue;
            if (page.Next > _history.Head)
                await TryAppendAsync(page.StartingAt(_history.Head), cancellationToken);
            return (_history, _extent);
        }
    }

    /// <returns>The record that the consumer must read again before it continues at this position.</returns>
    public async Task<Anchor> StartAsync(long position, CancellationToken cancellationToken)
    {
        GenerationEnd = _history.GetEndOffset(_history.GetGenerationId(position));
        var needsScan =
            _isAnchorInvalid
            || (pastHeadAction == PastHeadAction.MoveHead && position > Math.Max(_history.Head, _extent.Start));
        var last = needsScan
            ? await detector.CheckAsync(_history, position, cancellationToken)
            : await store.FindLastAsync(_history, position, cancellationToken);
        _isAnchorInvalid = false;
        // Throws if a generation has started since the position was chosen.
        await ReadAsync(position, position, cancellationToken);
        if (position > _history.Head)
        {
            if (!needsScan)
                last = null;
            if (pastHeadAction == PastHeadAction.MoveHead || position <= _extent.Start)
                await TryAppendAsync(
                    last?.StartingAt(_history.Head) ?? new(position, position, [], []),
                    cancellationToken
                );
        }
        var anchor = last?.Before(position) is { Offsets: [.., var offset], Checksums: [.., var checksum] }
            ? new Anchor(offset, checksum)
            : new Anchor(last?.From ?? position, null);
        if (anchor.Offset < _extent.Start)
            anchor = new Anchor(Math.Min(_extent.Start, position), null);
        IsAnchorExpired = anchor.Checksum is null && _extent.Start > 0;
        return anchor;
    }

    /// <summary>Makes <see cref="StartAsync"/> check whether the anchor was lost or only compacted away.</summary>
    public void InvalidateAnchor() => _isAnchorInvalid = true;

    /// <summary>Compares a batch with the history and appends new checksums. Call it before committing.</summary>
    /// <exception cref="RecordsChangedException">The history has a different record at one of the offsets.</exception>
    /// <exception cref="FencedException">The history has changed.</exception>
    public async Task VerifyAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        // Without a record to compare, a lower start offset is the only sign of a restore.
        if (IsAnchorExpired && (await metadata.ReadExtentAsync(partition)).Start < _extent.Start)
            throw new RecordsChangedException(batch.From);
        IsAnchorExpired &= batch.Records.Count == 0;
        var rest = RecordChecksum.Compute(batch);
        while (rest.From != _history.Head || !await TryAppendAsync(rest, cancellationToken))
        {
            await CompareAsync(rest, cancellationToken);
            if (IsVerified(rest))
                return;
            EnsureRecorded(rest.From);
            rest = rest.StartingAt(_history.Head);
        }
    }

    /// <summary>Whether a range that matches the history needs no append.</summary>
    public bool IsVerified(ChecksumRange range) =>
        _history.Head >= range.Next || (_history.Head < range.From && pastHeadAction == PastHeadAction.Continue);

    public void MoveHead(long head) => _history = _history with { Head = head };

    /// <exception cref="FencedException">The generation has changed, or PostgreSQL has lost recent data.</exception>
    public async Task CheckPositionAsync(long position, CancellationToken cancellationToken)
    {
        await ReadAsync(position, position, cancellationToken);
        if (pastHeadAction != PastHeadAction.Continue)
            EnsureRecorded(position);
    }

    public static RecordedRanges EnsureCurrent(PartitionHistory history, RecordedRanges? recorded) =>
        recorded?.Generation == history.Generation
            ? recorded
            : throw new FencedException($"{history} is no longer in generation {history.Generation}");

    async Task CompareAsync(ChecksumRange fetched, CancellationToken cancellationToken)
    {
        var ranges = await ReadAsync(fetched.From, fetched.Next, cancellationToken);
        long? filledGap = null;
        foreach (var (offset, match) in ranges.SelectMany(range => range.FindMismatches(fetched)))
        {
            if (match == RecordMatch.Different)
            {
                _mismatchOffset = offset;
                throw new RecordsChangedException(offset);
            }
            filledGap ??= offset;
        }
        if (filledGap is { } gap && await detector.CheckAsync(_history, _history.Head, cancellationToken) is null)
            throw new RecordsChangedException(gap);
    }

    void EnsureRecorded(long position)
    {
        if (_history.Head < position)
            throw new FencedException($"PostgreSQL knows {_history} up to offset {_history.Head}, not {position}");
    }

    async Task<IReadOnlyList<ChecksumRange>> ReadAsync(long from, long next, CancellationToken cancellationToken)
    {
        var recorded = EnsureCurrent(_history, await store.ReadAsync(_history, from, next, cancellationToken));
        MoveHead(recorded.Head);
        return recorded.Ranges;
    }

    async Task<bool> TryAppendAsync(ChecksumRange range, CancellationToken cancellationToken)
    {
        if (!await store.TryAppendAsync(_history, range, cancellationToken))
            return false;
        MoveHead(range.Next);
        return true;
    }
}
