using Confluent.Kafka;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// The records between the poll thread and a partition's worker. Adding never blocks; above the high mark the poll
/// thread pauses the partition, below half of it the worker asks for more. One producer, one consumer.
/// </summary>
sealed class PartitionQueue(int recordsMax, long bytesMax, TimeProvider clock)
{
    /// <summary>Key, headers and the objects around a record, roughly, on top of its value.</summary>
    public const int RecordOverheadBytes = 700;

    readonly Lock _sync = new();
    readonly Queue<QueuedRecord> _records = new();
    QueuedRecord.Writer _writer = new();
    TaskCompletionSource _changed = NewSignal();
    OverlapCheck _overlap = new(default);
    long _bytes;
    long _position;
    long _end;
    bool _open;
    bool _broken;
    Exception? _failureAtEnd;

    /// <summary>
    /// Empties the queue and keeps it empty: what still comes belongs to a stretch that is acquired again.
    /// </summary>
    public void Suspend()
    {
        lock (_sync)
        {
            _records.Clear();
            _writer = new();
            _bytes = 0;
            _open = _broken = false;
        }
    }

    /// <summary>Opens the queue; the next record is expected at or after <paramref name="position"/>.</summary>
    /// <param name="anchor">Where the client starts, if that is before the position.</param>
    public void Restart(long position, Anchor? anchor = null)
    {
        lock (_sync)
        {
            _records.Clear();
            _writer = new();
            _bytes = 0;
            _position = _end = position;
            _overlap = new OverlapCheck(anchor ?? new Anchor(position, null));
            _open = true;
            _broken = false;
            _failureAtEnd = null;
        }
    }

    /// <returns>True when the queue is above its high mark and the partition is to be paused.</returns>
    public bool Add(ConsumeResult<byte[], byte[]> record)
    {
        lock (_sync)
        {
            if (!_open)
                return false;
            if (!_overlap.Accepts(record, _end))
            {
                _changed.TrySetResult();
                return false;
            }
            if (record.IsPartitionEOF)
            {
                _end = record.Offset;
            }
            else
            {
                var queued = _writer.Add(record);
                _overlap.Advance(queued.Offset, queued.Checksum);
                _records.Enqueue(queued);
                _bytes += Size(queued);
                _end = record.Offset + 1;
            }
            _changed.TrySetResult();
            return IsFull;
        }
    }

    bool IsFull => _records.Count >= recordsMax || _bytes >= bytesMax;

    /// <summary>Whether <see cref="Rewind"/> must be called. For the poll thread only.</summary>
    public bool NeedsRewind => _overlap.NeedsRewind;

    /// <summary>Expects the last record again before any other. For the poll thread only.</summary>
    /// <returns>The offset to seek to.</returns>
    public long Rewind() => _overlap.Rewind();

    /// <summary>The log cannot be read on from here: the worker is to acquire it again.</summary>
    public void Break()
    {
        lock (_sync)
        {
            _broken = true;
            _changed.TrySetResult();
        }
    }

    /// <summary>Throws this exception to the worker after it has taken all queued records.</summary>
    public void FailWhenDrained(Exception failure)
    {
        lock (_sync)
        {
            _failureAtEnd = failure;
            _changed.TrySetResult();
        }
    }

    public bool BelowLowMark
    {
        get
        {
            lock (_sync)
                return _records.Count <= recordsMax / 2 && _bytes <= bytesMax / 2;
        }
    }

    /// <summary>The broker's time of the record that waits longest, in unix ms; null when none does.</summary>
    public long? OldestMs
    {
        get
        {
            lock (_sync)
                return _records.TryPeek(out var oldest) ? oldest.Timestamp.UnixTimestampMs : null;
        }
    }

    public int Count
    {
        get
        {
            lock (_sync)
                return _records.Count;
        }
    }

    /// <summary>
    /// Waits until offsets are there to be processed, then up to <paramref name="linger"/> for a batch to fill.
    /// </summary>
    /// <exception cref="TopicUnavailableException">The partition has to be acquired again.</exception>
    public async Task FilledAsync(int batchRecordsMax, long batchBytesMax, TimeSpan linger, CancellationToken stop)
    {
        var lingerEnds = long.MaxValue;
        while (true)
        {
            TaskCompletionSource changed;
            lock (_sync)
            {
                ThrowIfBroken();
                if (_open && _end > _position)
                {
                    if (lingerEnds == long.MaxValue)
                        lingerEnds = clock.GetTimestamp() + (long)(linger.TotalSeconds * clock.TimestampFrequency);
                    if (
                        IsFull
                        || _records.Count >= batchRecordsMax
                        || _bytes >= batchBytesMax
                        || clock.GetTimestamp() >= lingerEnds
                    )
                        return;
                }
                if (_changed.Task.IsCompleted)
                    _changed = NewSignal();
                changed = _changed;
            }
            await WaitAsync(changed, lingerEnds, stop);
        }
    }

    /// <summary>The next stretch, as long as it may be. To be called after <see cref="FilledAsync"/>.</summary>
    /// <param name="before">The offset at which it ends at the latest.</param>
    /// <exception cref="TopicUnavailableException">The partition has to be acquired again.</exception>
    public RecordBatch Take(int batchRecordsMax, long batchBytesMax, long before = long.MaxValue)
    {
        lock (_sync)
        {
            ThrowIfBroken();
            return Dequeue(batchRecordsMax, batchBytesMax, before);
        }
    }

    /// <summary>Frees the memory of all batches taken so far. Their records can't be read afterwards.</summary>
    public void ReleaseTaken()
    {
        lock (_sync)
            _writer.Release(_position);
    }

    void ThrowIfBroken()
    {
        if (_open && _overlap.HasFailed)
            throw new RecordsChangedException(_overlap.Anchor.Offset);
        if (_open && _failureAtEnd is not null && _position == _end)
            throw _failureAtEnd;
        if (_broken)
            throw new TopicUnavailableException("the partition cannot be read from the current offset");
    }

    async Task WaitAsync(TaskCompletionSource changed, long lingerEnds, CancellationToken stop)
    {
        if (lingerEnds == long.MaxValue)
        {
            // Not Task.WaitAsync: it passes through a thread of the pool, which the simulator does not order.
            using (
                stop.UnsafeRegister(
                    static (changed, token) => ((TaskCompletionSource)changed!).TrySetCanceled(token),
                    changed
                )
            )
                await changed.Task;
            return;
        }
        var left = TimeSpan.FromSeconds(
            Math.Max(0, (lingerEnds - clock.GetTimestamp()) / (double)clock.TimestampFrequency)
        );
        await Task.Delay(left + TimeSpan.FromMilliseconds(1), clock, stop);
    }

    RecordBatch Dequeue(int batchRecordsMax, long batchBytesMax, long before)
    {
        var records = new List<QueuedRecord>(Math.Min(_records.Count, batchRecordsMax));
        long bytes = 0,
            from = _position;
        while (
            records.Count < batchRecordsMax
            && bytes < batchBytesMax
            && _records.TryPeek(out var record)
            && record.Offset < before
        )
        {
            records.Add(_records.Dequeue());
            bytes += Size(record);
        }
        _bytes -= bytes;
        // Offsets after the last record belong to this batch only when no record waits that may be in it.
        _position =
            _records.TryPeek(out var next) && next.Offset < before ? records[^1].Offset + 1 : Math.Min(_end, before);
        return new RecordBatch(new QueuedRecord.Reader(records), from, _position);
    }

    static long Size(in QueuedRecord record) => RecordOverheadBytes + record.ValueBytes;

    static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
