using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>Why a wait within the store ended.</summary>
enum WaitEnd
{
    Granted,
    TimedOut,
    SessionEnded,
    Cancelled,
}

/// <summary>
/// A row of the <c>offsets</c> table with its outcomes. It holds only committed state. Uncommitted changes stay in
/// their transaction.
/// </summary>
sealed class OffsetsRow(int logId, string topicId, SimulatedLog log, long first)
{
    public int LogId => logId;

    /// <summary>The id of its generation.</summary>
    public string TopicId => topicId;
    public SimulatedLog Log => log;
    public long First { get; } = first;
    public long Next { get; set; } = first;
    public long Epoch { get; set; }
    public SimulatedProcess? Owner { get; set; }
    public SimulatedSession? Backend { get; set; }
    public long? Trying { get; set; }
    public long TryingBefore { get; set; }
    public long TryingEpoch { get; set; }
    public int Tries { get; set; }
    public bool Closed { get; set; }

    /// <summary>
    /// Whether the owner is between marking a record and finishing its batch, while its other partitions wait.
    /// </summary>
    public bool ReadsAlone { get; set; }

    /// <summary>
    /// The number of crashes that count against the marked record although the owner was only displaced, or was killed
    /// by another record.
    /// </summary>
    public int WronglyCounted { get; set; }

    /// <summary>
    /// The end of the range that the owner has marked since it acquired the partition. Offsets that it has stored since
    /// then are before <see cref="Next"/>.
    /// </summary>
    public long MarkedEnd { get; set; }

    /// <summary>For each offset, the number of owners that crashed while they had marked it.</summary>
    public Dictionary<long, int> Crashes { get; private set; } = [];

    /// <summary>Whether the row's insertion was rolled back.</summary>
    public bool Removed { get; set; }

    public RowLock Lock { get; private set; } = new();

    public long Stored { get; set; }
    public long Duplicates { get; set; }
    public long DeadLettered { get; set; }
    public long Absent { get; set; }
    public long Expired { get; set; }

    public List<(long From, long To)> Losses { get; private set; } = [];

    public Dictionary<long, StoredRow> Rows { get; private set; } = [];

    /// <summary>The records that got an outcome, by offset. Kafka may have lost them since.</summary>
    public Dictionary<long, Entry> Records { get; private set; } = [];

    /// <summary>Reason codes of the dead letters, by offset.</summary>
    public Dictionary<long, string> DeadLetters { get; private set; } = [];

    /// <summary>
    /// The totals of the <c>activity</c> table for this partition: events, and their duration in milliseconds.
    /// </summary>
    public (long Events, double DurationMs) Activity { get; set; }

    public OffsetsRow Copy()
    {
        var copy = (OffsetsRow)MemberwiseClone();
        (copy.Lock, copy.Backend, copy.ReadsAlone) = (new RowLock(), null, false);
        (copy.Crashes, copy.Losses) = (new(Crashes), [.. Losses]);
        (copy.Rows, copy.Records, copy.DeadLetters) = (new(Rows), new(Records), new(DeadLetters));
        return copy;
    }

    public override string ToString() => $"{topicId}[{log.Partition}]";
}

/// <summary>An id in the ledger. It is uncommitted while it has a writer.</summary>
sealed class LedgerEntry(OffsetsRow row, EventRow first, SimulatedSession writer)
{
    public OffsetsRow Log => row;
    public EventRow First => first;
    public SimulatedSession? Writer { get; set; } = writer;
}

/// <summary>A row lock, which is held until the transaction ends and granted in request order.</summary>
sealed class RowLock
{
    readonly List<(SimulatedSession Session, TaskCompletionSource<WaitEnd> Wait)> _waiting = [];

    public SimulatedSession? Holder { get; private set; }

    public bool TryTake(SimulatedSession session)
    {
        if (Holder is not null && Holder != session)
            return false;
        Holder = session;
        return true;
    }

    public void Wait(SimulatedSession session, TaskCompletionSource<WaitEnd> wait) => _waiting.Add((session, wait));

    public void Free(SimulatedSession session)
    {
        if (Holder != session)
            return;
        Holder = null;
        while (Holder is null && _waiting.Count > 0)
        {
            var (next, wait) = _waiting[0];
            _waiting.RemoveAt(0);
            if (wait.TrySetResult(WaitEnd.Granted))
                Holder = next;
        }
    }
}

/// <summary>
/// A row of the <c>events</c> table. It has its own copy of the bytes, because the consumer reuses its memory.
/// </summary>
sealed record StoredRow(Guid EventId, double DurationMs, byte[] Value);
