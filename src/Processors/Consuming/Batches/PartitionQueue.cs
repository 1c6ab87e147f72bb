using Confluent.Kafka;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming.Batches;

/// <summary>
/// A single-producer, single-consumer queue of records between the poll thread and a partition's worker. Adding never
/// blocks. The poll thread pauses the partition when the queue is full, and the worker resumes it when the queue is at
/// most half full.
/// </summary>
/// <param name="onHalfFull">Called when the queue grows past half of its size. It must not block.</param>
sealed class PartitionQueue(int maxRecords, long maxBytes, TimeProvider clock, Action? onHalfFull = null)
{
    /// <summary>The approximate memory for a record's key, headers and objects.</summary>
    public const int RecordOverheadBytes = 700;

    readonly Lock _sync = new();
    readonly Queue<QueuedRecord> _records = new();
    QueuedRecord.Writer _writer = new();
    TaskCompletionSource _changed = NewSignal();
    OverlapCheck _overlap = new(default);
    long _bytes;
    long _position;
    long _end;
    bool _isOpen;
    bool _isUnreadable;
    Exception? _failureWhenDrained;

    /// <summary>
    /// Empties the queue and discards new records until <see cref="Restart"/>. They are fetched again after the
    /// partition is reacquired.
    /// </summary>
    public void Suspend()
    {
        lock (_sync)
        {
            _records.Clear();
            _writer = new();
            _bytes = 0;
            _isOpen = _isUnreadable = false;
        }
    }

    /// <summary>Reopens the queue for records at or after <paramref name="position"/>.</summary>
    /// <param name="anchor">The earlier record that the client reads first, to verify that it hasn't changed.</param>
    public void Restart(long position, Anchor? anchor = null)
    {
        lock (_sync)
        {
            _records.Clear();
            _writer = new();
            _bytes = 0;
            _position = _end = position;
            _overlap = new OverlapCheck(anchor ?? new Anchor(position, null));
            _isOpen = true;
            _isUnreadable = false;
            _failureWhenDrained = null;
        }
    }

    /// <returns>True if the queue is full, so that the caller must pause the partition.</returns>
    public bool Add(ConsumeResult<byte[], byte[]> record)
    {
        lock (_sync)
        {
            if (!_isOpen)
                return false;
            if (!_overlap.TryAccept(record, _end))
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
                var hadRoom = HasHalfFree;
                _records.Enqueue(queued);
                _bytes += EstimateBytes(queued);
                if (hadRoom && !HasHalfFree)
                    onHalfFull?.Invoke();
                _end = record.Offset + 1;
            }
            _changed.TrySetResult();
            return IsFull;
        }
    }

    bool IsFull => _records.Count >= maxRecords || _bytes >= maxBytes;

    bool HasHalfFree => _records.Count <= maxRecords / 2 && _bytes <= maxBytes / 2;

    /// <summary>Whether <see cref="Rewind"/> must be called. For the poll thread only.</summary>
    public bool NeedsRewind => _overlap.NeedsRewind;

    /// <summary>Prepares the queue to receive the last record again and verify it. For the poll thread only.</summary>
    /// <returns>The offset to seek to.</returns>
    public long Rewind() => _overlap.Rewind();

    /// <summary>Makes the worker reacquire the partition, because the current offset is unreadable.</summary>
    public void MarkUnreadable()
    {
        lock (_sync)
        {
            _isUnreadable = true;
            _changed.TrySetResult();
        }
    }

    /// <summary>Makes the queue throw this exception once the worker has taken all queued records.</summary>
    public void FailWhenDrained(Exception failure)
    {
        lock (_sync)
        {
            _failureWhenDrained = failure;
            _changed.TrySetResult();
        }
    }

    public bool IsAtMostHalfFull
    {
        get
        {
            lock (_sync)
                return HasHalfFree;
        }
    }

    /// <summary>The Unix timestamp of the oldest queued record, or null if the queue is empty.</summary>
    public long? OldestTimestampMs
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

    /// <summary>Returns the queued records as a share of a full batch, or of a full queue if that is smaller.</summary>
    public double GetFill(int maxBatchRecords, long maxBatchBytes)
    {
        lock (_sync)
            return Math.Max(
                (double)_records.Count / Math.Min(maxBatchRecords, maxRecords),
                (double)_bytes / Math.Min(maxBatchBytes, maxBytes)
            );
    }

    /// <summary>
    /// Waits until there are unprocessed offsets, then waits up to <paramref name="linger"/> for a full batch.
    /// </summary>
    /// <exception cref="TopicUnavailableException">The partition has to be acquired again.</exception>
    public async Task WaitForBatchAsync(
        int maxBatchRecords,
        long maxBatchBytes,
        TimeSpan linger,
        CancellationToken cancellationToken
    )
    {
        var lingerDeadline = long.MaxValue;
        while (true)
        {
            TaskCompletionSource changed;
            lock (_sync)
            {
                ThrowIfFailed();
                if (_isOpen && _end > _position)
                {
                    if (lingerDeadline == long.MaxValue)
                        lingerDeadline = clock.GetTimestamp() + (long)(linger.TotalSeconds * clock.TimestampFrequency);
                    if (
                        IsFull
                        || _records.Count >= maxBatchRecords
                        || _bytes >= maxBatchBytes
                        || clock.GetTimestamp() >= lingerDeadline
                    )
                        return;
                }
                if (_changed.Task.IsCompleted)
                    _changed = NewSignal();
                changed = _changed;
            }
            await WaitAsync(changed, lingerDeadline, cancellationToken);
        }
    }

    /// <summary>Dequeues the largest batch that the limits allow. Call it after <see cref="WaitForBatchAsync"/>.</summary>
    /// <param name="offsetLimit">The exclusive upper bound of the batch's offsets.</param>
    /// <exception cref="TopicUnavailableException">The partition has to be acquired again.</exception>
    public RecordBatch Take(int maxBatchRecords, long maxBatchBytes, long offsetLimit = long.MaxValue)
    {
        lock (_sync)
        {
            ThrowIfFailed();
            return Dequeue(maxBatchRecords, maxBatchBytes, offsetLimit);
        }
    }

    /// <summary>Frees the memory of all batches taken so far. Their records can't be read afterwards.</summary>
    public void ReleaseTaken()
    {
        lock (_sync)
            _writer.Release(_position);
    }

    void ThrowIfFailed()
    {
        if (_isOpen && _overlap.HasFailed)
            throw new RecordsChangedException(_overlap.Anchor.Offset);
        if (_isOpen && _failureWhenDrained is not null && _position == _end)
            throw _failureWhenDrained;
        if (_isUnreadable)
            throw new TopicUnavailableException("the partition cannot be read from the current offset");
    }

    async Task WaitAsync(TaskCompletionSource changed, long lingerDeadline, CancellationToken cancellationToken)
    {
        if (lingerDeadline == long.MaxValue)
        {
            // Avoid Task.WaitAsync, because it goes through the thread pool, which the simulator can't schedule.
            using (
                cancellationToken.UnsafeRegister(
                    static (changed, token) => ((TaskCompletionSource)changed!).TrySetCanceled(token),
                    changed
                )
            )
                await changed.Task;
            return;
        }
        var remaining = TimeSpan.FromSeconds(
            Math.Max(0, (lingerDeadline - clock.GetTimestamp()) / (double)clock.TimestampFrequency)
        );
        await Task.Delay(remaining + TimeSpan.FromMilliseconds(1), clock, cancellationToken);
    }

    RecordBatch Dequeue(int maxBatchRecords, long maxBatchBytes, long offsetLimit)
    {
        var records = new List<QueuedRecord>(Math.Min(_records.Count, maxBatchRecords));
        long bytes = 0,
            from = _position;
        while (
            records.Count < maxBatchRecords
            && bytes < maxBatchBytes
            && _records.TryPeek(out var record)
            && record.Offset < offsetLimit
        )
        {
            records.Add(_records.Dequeue());
            bytes += EstimateBytes(record);
        }
        _bytes -= bytes;
        // If no queued record is left below the limit, the batch also covers the empty offsets after its last record.
        _position =
            _records.TryPeek(out var next) && next.Offset < offsetLimit
                ? records[^1].Offset + 1
                : Math.Min(_end, offsetLimit);
        return new RecordBatch(new QueuedRecord.Reader(records), from, _position);
    }

    static long EstimateBytes(in QueuedRecord record) => RecordOverheadBytes + record.ValueBytes;

    static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
