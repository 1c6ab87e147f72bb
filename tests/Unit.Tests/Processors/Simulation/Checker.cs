using Pipeline.Contracts.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>The conditions that must hold under every fault.</summary>
enum Invariant
{
    Conservation,
    StoredOnce,
    NoWriteUnderAnOldEpoch,
    RowIsItsRecord,
    NothingMissing,
    AggregatesAreTheRows,
    InnocentsLive,
    SuspicionIsEarned,
    EverythingIsStoredInTime,
    NoFalseIncident,
    NothingUnforeseen,
}

/// <summary>
/// Checks the invariants at every commit, and the whole state at the end. The first violation ends the run.
/// </summary>
sealed class Checker(World world)
{
    readonly HashSet<Guid> _stored = [];

    public (Invariant Invariant, string Text)? Violation { get; private set; }

    public void Violated(Invariant invariant, string text) => Violation ??= (invariant, text);

    public void Wrote(OffsetsRow row, long epoch)
    {
        if (row.Epoch != epoch || row.Closed)
            Violated(Invariant.NoWriteUnderAnOldEpoch, $"{row} is at epoch {row.Epoch}, written under {epoch}");
    }

    public void Stored(OffsetsRow row, List<EventRow> rows)
    {
        foreach (var stored in rows)
        {
            var copy = new StoredRow(stored.EventId, stored.DurationMs, [.. stored.Value]);
            if (!_stored.Add(stored.EventId) || !row.Rows.TryAdd(stored.Offset, copy))
                Violated(Invariant.StoredOnce, $"{row} offset {stored.Offset}: id {stored.EventId} is stored already");
            if (row.Log.Find(stored.Offset, stored.LoggedAtUs).Message?.Value.SequenceEqual(stored.Value) != true)
                Violated(Invariant.RowIsItsRecord, $"{row} offset {stored.Offset}: the row belongs to another record");
        }
    }

    public void StoreWentBack() => _stored.IntersectWith(world.Store.Ledger.Keys);

    /// <summary>No record gets an outcome in two generations.</summary>
    public void Read(OffsetsRow row, EventBatch batch)
    {
        var records = batch
            .Events.Select(e => (e.Offset, e.LoggedAtUs))
            .Concat(batch.DeadLetters.Select(d => (d.Offset, d.LoggedAtUs)));
        foreach (var (offset, loggedAtUs) in records)
        {
            var entry = row.Log.Find(offset, loggedAtUs);
            if (row.Log.Losses > 0 && HasOutcome(row.Log, offset, entry))
                Violated(Invariant.StoredOnce, $"{row} offset {offset} has an outcome in another generation");
            row.Records[offset] = entry;
        }
    }

    /// <summary>Whether each record that a partition holds after a loss has its outcome.</summary>
    public bool HasRecovered(SimulatedLog log) =>
        log.Losses == 0
        || log.Entries.Index()
            .Skip((int)log.Start)
            .All(e => e.Item.Message is null || HasOutcome(log, e.Index, e.Item));

    bool HasOutcome(SimulatedLog log, long offset, Entry entry) =>
        world.Store.Logs.Exists(row => row.Log == log && row.Records.GetValueOrDefault(offset) == entry);

    public void DeadLetterStored(OffsetsRow row, long offset, EventFault fault)
    {
        if (!row.DeadLetters.TryAdd(offset, fault.Code))
            Violated(Invariant.Conservation, $"{row} offset {offset} is dead-lettered twice");
        var content = row.Records[offset].Content;
        world.Cover(Of(fault.Reason));
        if (
            fault.Reason == FaultReason.KilledProcessor
            && content is not (Content.Lethal or Content.LethalWritten)
            && row.WronglyCounted > 0
        )
            Violated(
                Invariant.InnocentsLive,
                $"{row} offset {offset} ({content}) is dead-lettered as a poison record, but {row.WronglyCounted} of its owners did not crash because of it"
            );
    }

    static Transition Of(FaultReason reason) =>
        reason switch
        {
            FaultReason.ConflictingDuplicate => Transition.Conflict,
            FaultReason.KilledProcessor => Transition.NeverRead,
            FaultReason.ProcessorFailed => Transition.ReaderThrew,
            FaultReason.StoreRefused => Transition.RefusedAlone,
            _ => Transition.Invalid,
        };

    public void Counted(OffsetsRow row, EventBatch batch, ResolvedEvents resolved)
    {
        if (batch.Absent > 0)
            world.Cover(Transition.GapCounted);
        foreach (var repeated in resolved.Duplicates)
            world.Cover(
                row.Records[repeated.Offset].Content == Content.Respelled
                    ? Transition.SameContentOtherBytes
                    : Transition.Duplicate
            );
    }

    /// <summary>Checks that every consumed offset has an outcome. This must hold in every committed state.</summary>
    public void CheckConservation()
    {
        foreach (var row in world.Store.Logs)
            if (row.Next - row.First != row.Stored + row.Duplicates + row.DeadLettered + row.Absent + row.Expired)
                Violated(
                    Invariant.Conservation,
                    $"{row} went from {row.First} to {row.Next}, but {row.Stored} stored, {row.Duplicates} duplicate, {row.DeadLettered} dead-lettered, {row.Absent} absent, {row.Expired} expired"
                );
    }

    public void MarkedAlone(OffsetsRow row)
    {
        world.Cover(Transition.ReadAlone);
        Marked(row, row.Trying!.Value + 1, crashes: 2);
        row.ReadsAlone = true;
        if (row.Tries == CrashMarks.CrashesBeforeIsolation)
            row.WronglyCounted = 0;
    }

    public void Marked(OffsetsRow row)
    {
        var inParts = row.Tries == CrashMarks.CrashesBeforeSplitting;
        world.Cover(
            row.TryingBefore == row.Next ? Transition.MarkLifted
            : inParts ? Transition.ReadInParts
            : Transition.ReadMarked
        );
        Marked(row, row.TryingBefore, crashes: inParts ? 1 : 0);
    }

    /// <summary>
    /// Checks that records are parsed in a slower mode only after enough owners crashed while they had marked each of
    /// them. Crashes with other records don't count. The previous release is exempt, because it suspects and marks
    /// whichever records come next.
    /// </summary>
    void Marked(OffsetsRow row, long before, int crashes)
    {
        var (from, end) = (
            row.Next,
            world.Processes.Exists(p => p.IsPreviousRelease) || row.Log.Losses > 0
                ? row.Next
                : Math.Min(before, row.Log.End)
        );
        for (var offset = from; offset < end; offset++)
            if (row.Log.Entries[(int)offset].Message is not null && row.Crashes.GetValueOrDefault(offset) < crashes)
                Violated(
                    Invariant.SuspicionIsEarned,
                    $"{row} offset {offset} is read as if {crashes} owners had crashed on it, not {row.Crashes.GetValueOrDefault(offset)}"
                );
        // No other partition may be parsed while a record is isolated. If either one crashed the process, the other
        // would be blamed too.
        if (
            world.Store.Logs.Find(l =>
                l != row && l.Owner == row.Owner && l is { ReadsAlone: true, Trying: not null }
            ) is
            { } alone
        )
            Violated(Invariant.InnocentsLive, $"{row} is marked while offset {alone.Trying} of {alone} is read alone");
        row.MarkedEnd = before;
    }

    /// <summary>
    /// Records that the partition has a new owner. The previous owner's marked range ended with its crash or with a
    /// failure.
    /// </summary>
    public void Acquired(OffsetsRow row, bool crashed)
    {
        for (var offset = row.Next; crashed && offset < row.MarkedEnd; offset++)
            row.Crashes[offset] = row.Crashes.GetValueOrDefault(offset) + 1;
        row.MarkedEnd = 0;
    }

    /// <summary>Records a failed statement, which abandons its batch and releases the isolation lock.</summary>
    public void Failed(SimulatedSession session)
    {
        foreach (var row in world.Store.Logs)
            if (row.Backend == session)
                row.ReadsAlone = false;
    }

    /// <summary>Compares the bytes, because a partition's queue copies its records.</summary>
    static bool IsAt(OffsetsRow row, long offset, byte[] value) =>
        row.Log.Entries.ElementAtOrDefault((int)offset).Message?.Value is { } logged && logged.SequenceEqual(value);

    /// <summary>Records that a crash of the owner is being counted.</summary>
    public void CrashCounted(OffsetsRow row)
    {
        world.Cover(Transition.ProcessVanished);
        if (row.Trying is not { } trying || row.Owner is not { } owner)
            return;
        var displaced = owner is { WasStopped: false, Actor.Ended: false };
        var killedByAnotherRecord = owner.KilledBy is { } record && !IsAt(row, trying, record);
        if (displaced || killedByAnotherRecord)
            row.WronglyCounted++;
    }

    /// <summary>
    /// Called when a record crashes the process that parses it. The process must not be parsing another record in
    /// isolation.
    /// </summary>
    public void Dies(SimulatedProcess process, byte[] record)
    {
        world.Cover(Transition.KilledByRecord);
        foreach (var row in world.Store.Logs)
            if (row.Owner == process && row.ReadsAlone && row.Trying is { } trying && !IsAt(row, trying, record))
                Violated(
                    Invariant.InnocentsLive,
                    $"{row} offset {trying} is being read alone while a record of another partition crashes the process"
                );
    }

    /// <summary>Verifies every offset, once all partitions are stored up to their ends.</summary>
    public void VerifyOutcomes()
    {
        CheckConservation();
        // A database that reverts to an earlier state may lose its record of the topic.
        foreach (var rows in world.Store.Logs.GroupBy(row => row.Log))
            if (rows.Key.IsAddedLater && !world.Faults.StoreGoesBack && rows.Min(row => row.First) is > 0 and var first)
                Violated(Invariant.NothingMissing, $"{rows.First()} was added later, but starts at offset {first}");
        foreach (var row in world.Store.Logs)
        {
            long stored = 0,
                deadLetters = 0,
                absent = 0;
            for (var offset = row.First; offset < row.Next; offset++)
            {
                if (row.Losses.Exists(l => offset >= l.From && offset < l.To))
                    continue;
                stored += row.Rows.ContainsKey(offset) ? 1 : 0;
                deadLetters += row.DeadLetters.ContainsKey(offset) ? 1 : 0;
                var entry = row.Log.Losses > 0 ? row.Records.GetValueOrDefault(offset) : row.Log.Entries[(int)offset];
                absent += entry.Content == Content.Marker ? 1 : 0;
                VerifyOutcomes(row, offset, entry);
            }
            if ((stored, deadLetters, absent) != (row.Stored, row.DeadLettered, row.Absent))
                Violated(
                    Invariant.Conservation,
                    $"{row} holds {stored} rows, {deadLetters} dead letters and {absent} gaps, but counts {row.Stored}, {row.DeadLettered} and {row.Absent}"
                );
            if (row.Activity != (row.Rows.Count, row.Rows.Values.Sum(r => r.DurationMs)))
                Violated(Invariant.AggregatesAreTheRows, $"{row} sums {row.Activity}, its rows {row.Rows.Count}");
        }
    }

    void VerifyOutcomes(OffsetsRow row, long offset, Entry entry)
    {
        var deadLetter = row.DeadLetters.GetValueOrDefault(offset);
        var isStored = row.Rows.ContainsKey(offset);
        var elsewhere =
            world.Store.Ledger.TryGetValue(entry.Id, out var first)
            && (first.Log != row || first.First.Offset != offset)
            && first.Log.Rows.ContainsKey(first.First.Offset);
        var isExpected = entry.Content switch
        {
            Content.Marker => !isStored && deadLetter is null,
            Content.WithoutId => isStored,
            Content.Invalid => deadLetter == "malformed_json",
            Content.Refused => deadLetter is "store_refused" or "conflicting_duplicate"
                || (elsewhere && deadLetter is null),
            Content.Throws => deadLetter == "processor_failed",
            Content.Lethal => deadLetter == "killed_processor",
            // The record is written only if its id is new.
            Content.LethalWritten => deadLetter is "killed_processor" or "conflicting_duplicate"
                || (elsewhere && deadLetter is null),
            _ => isStored || (elsewhere && deadLetter is null or "conflicting_duplicate"),
        };
        if (!isExpected && deadLetter != "killed_processor")
            Violated(
                Invariant.NothingMissing,
                $"{row} offset {offset} holds a record that is {entry.Content} (id {entry.Id}); stored: {isStored}, dead letter: {deadLetter ?? "none"}, its id elsewhere: {elsewhere}"
            );
    }
}
