using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Sinks.Undo;

namespace Pipeline.Processors.Events;

/// <summary>Writes the events of one partition to InfluxDB.</summary>
sealed class InfluxPartition(
    TopicPartition partition,
    TopicOptions topic,
    IRecordSource source,
    CommittedPlace place,
    PartitionVerifier verifier,
    PointWriter points,
    ConcurrentStack<PointBatch> idleBatches,
    EventsPostgresState postgres,
    RecordReading reading,
    TrafficRuleMonitor rules,
    TimeProvider clock
) : IPartitionProcessor
{
    ConsumerPartition? _log;
    EventRecord? _record;
    IReadOnlySet<long> _killed = new HashSet<long>();
    IReadOnlyList<EventRule> _switches = [];
    readonly Tombstones _tombstones = new();
    readonly List<(int Index, string Tenant, Guid EventId, DateTime LoggedAt)> _suspects = [];
    readonly List<(int Index, EventCopy Copy)> _maybeUndone = [];
    readonly HashSet<int> _erased = [];
    readonly List<DeadLetter> _deadLetters = [];

    /// <summary>The indexes of the records whose time must be looked up before their points are written.</summary>
    readonly List<int> _untimed = [];
    CorrectedTimes? _times;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier => verifier;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var (topicId, offset, end, lost) = await place.FindAsync(partition, source, verifier, cancellationToken);
        Counts += new PartitionCounts(LostOffsets: lost);
        _log = new ConsumerPartition(Roles.EventsInflux, partition.Topic, topicId, partition.Partition.Value);
        _record = new EventRecord(topic, topicId, clock);
        _times = new CorrectedTimes(postgres, clock, _log, offset);
        _killed = await postgres.KilledAsync(
            _log,
            (offset, end),
            reading.IsSuspected(partition),
            clock,
            cancellationToken
        );
        return offset;
    }

    public async Task<long> ProcessAsync(RecordBatch records, CancellationToken cancellationToken)
    {
        var batch = idleBatches.TryPop(out var idle) ? idle : new PointBatch();
        await WriteAsync(records, batch, cancellationToken);
        // A failed batch isn't reused, so an abandoned request can never send another partition's lines.
        batch.Reset([]);
        idleBatches.Push(batch);
        return records.Next;
    }

    async Task WriteAsync(RecordBatch records, PointBatch batch, CancellationToken cancellationToken)
    {
        using var trace = MessageTraces.Process(_log!.Traced(records.Records.Count), records.Records.TracesOf());
        await verifier.VerifyAsync(records, cancellationToken);
        // A tombstone may be added after this refresh. The erasure then waits for one write timeout, so it also deletes
        // the points of the next write.
        if (await postgres.RefreshAsync(_tombstones, cancellationToken))
            await _times!.RenewAsync(cancellationToken);
        _switches = rules.Events;
        await reading.TogetherAsync(_log!.ToString(), () => Read(records, batch), cancellationToken);
        if (_untimed.Count > 0)
        {
            await _times!.FindAsync(records.From, cancellationToken);
            await reading.TogetherAsync(_log!.ToString(), () => ReadUntimed(records, batch), cancellationToken);
        }
        foreach (var (i, stretch) in (await ArrangedAsync(batch, cancellationToken)).Index())
        {
            // An erasure waits for only one write, and this write may start long after the refresh above. If the
            // tombstones have changed, restart the batch. Points that are written twice overwrite themselves.
            if ((i > 0 || _untimed.Count > 0) && await postgres.RefreshAsync(_tombstones, cancellationToken))
            {
                await _times!.RenewAsync(cancellationToken);
                await WriteAsync(records, batch, cancellationToken);
                return;
            }
            await points.WriteAsync(
                _log!,
                batch,
                stretch,
                counts => Counts += counts,
                cancellationToken,
                UnerasedAsync
            );
        }
        foreach (var deadLetter in _deadLetters)
        {
            await points.WriteDeadLetterAsync(_log!, deadLetter, cancellationToken);
            Counts += new PartitionCounts(DeadLetters: 1);
        }
        CountUntrusted(records);
    }

    async Task UnerasedAsync(CancellationToken cancellationToken)
    {
        if (await postgres.RefreshAsync(_tombstones, cancellationToken))
            throw new FencedException(
                $"events were erased or undone while a batch of {_log} was being written in parts; the batch will be retried"
            );
    }

    /// <summary>Counts ignored headers. It runs last, so that a retried batch isn't counted twice.</summary>
    void CountUntrusted(RecordBatch records)
    {
        var untrusted = topic.TrustHeaders ? 0 : records.Records.Count(_record!.IgnoresHeaderOf);
        Counts += new PartitionCounts(UntrustedHeaders: untrusted);
        points.UntrustedHeaders(topic.Name, untrusted);
    }

    int Read(RecordBatch records, PointBatch batch)
    {
        batch.Reset(records.Records);
        _deadLetters.Clear();
        _suspects.Clear();
        _maybeUndone.Clear();
        _erased.Clear();
        _untimed.Clear();
        _times!.Begin();
        for (var index = 0; index < records.Records.Count; index++)
            Read(records.InPlace(index), index, batch);
        return batch.Count;
    }

    int ReadUntimed(RecordBatch records, PointBatch batch)
    {
        foreach (var index in _untimed)
            Read(records.InPlace(index), index, batch);
        return _untimed.Count;
    }

    /// <summary>
    /// Parses a record and adds its point. A parsing error is skipped, because events-postgres stores its dead letter.
    /// An exception while the point is built becomes a dead letter here.
    /// </summary>
    void Read(in QueuedRecord record, int index, PointBatch batch)
    {
        if (_killed.Contains(record.Offset))
        {
            points.Skipped(new EventFault(FaultReason.KilledProcessor));
            return;
        }
        var read = false;
        try
        {
            var fault = _record!.Read(record);
            read = true;
            if (fault.Exists)
                points.Skipped(fault);
            else if (_record.Parsed.Type == EventType.Label)
                return;
            else if (IsBlockedByRule())
                points.Skipped(new EventFault(FaultReason.SwitchedOff));
            else if (!_times!.TryResolve(_record))
                _untimed.Add(index);
            else if (!_tombstones.Any)
                Add(index, batch);
            else
                AddUnlessErased(index, batch);
        }
        catch (Exception e)
        {
            reading.Threw(record.Read().TopicPartitionOffset, e, _record!.Origin.Redriven is not null);
            if (read)
                _deadLetters.Add(
                    PostgresBatchBuilder.DeadLetter(
                        record.Read(),
                        new EventFault(FaultReason.ProcessorFailed),
                        _record!.Origin,
                        e.ToString(),
                        "sending",
                        "fatal"
                    )
                );
            else
                points.Skipped(new EventFault(FaultReason.ProcessorFailed));
        }
    }

    bool IsBlockedByRule() =>
        _switches.Count > 0
        && TrafficRuleFilter.FindBlockingRule(
            _switches,
            EventReading.AttributesOf(
                _record!.Parsed,
                _record.Bytes,
                _record.Origin.EventId,
                _record.Origin.Tenant,
                _record.Origin.Tool
            )
        )
            is not null;

    void Add(int index, PointBatch batch)
    {
        batch.Add(index, _record!);
        var (id, receivedUs) = (_record!.Origin.EventId, _record.Origin.ReceivedAtUs);
        if (_tombstones.MayBeUndone(id, receivedUs))
            _maybeUndone.Add((batch.Count - 1, new(_record.Origin.Tenant, id, EventStatements.Time(receivedUs))));
    }

    void AddUnlessErased(int index, PointBatch batch)
    {
        var value = _record!.Bytes;
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(_record.Parsed.UserId, _record.Parsed.Text(value), scratch, out var user);
        var (origin, userId) = (_record.Origin, System.Text.Encoding.UTF8.GetString(user));
        if (_tombstones.Covers(origin.Tenant, userId, origin.ReceivedAtUs, origin.OccurredAtUs))
        {
            points.Erased();
            return;
        }
        Add(index, batch);
        if (_tombstones.Contains(origin.Tenant, userId))
            _suspects.Add(
                (batch.Count - 1, origin.Tenant, origin.EventId, DateTime.UnixEpoch.AddTicks(origin.LoggedAtUs * 10))
            );
    }

    /// <summary>
    /// Removes the points of erased and undone events, and groups the rest by tenant. If an erased user's event arrives
    /// after the tombstone, only a lookup of its id shows whether it is new or was sent again.
    /// </summary>
    /// <returns>One range of points for each tenant's bucket.</returns>
    async Task<IReadOnlyList<PointStretch>> ArrangedAsync(PointBatch batch, CancellationToken cancellationToken)
    {
        foreach (var tenant in _suspects.GroupBy(s => s.Tenant))
        {
            var erased = await postgres.ErasedAsync(
                tenant.Key,
                [.. tenant.Select(t => (t.EventId, t.LoggedAt))],
                cancellationToken
            );
            _erased.UnionWith(tenant.Where(t => erased.Contains(t.EventId)).Select(t => t.Index));
        }
        if (_maybeUndone.Count > 0)
            foreach (var i in await postgres.UndoneAsync(_maybeUndone.ConvertAll(m => m.Copy), cancellationToken))
                _erased.Add(_maybeUndone[i].Index);
        foreach (var _ in _erased)
            points.Erased();
        return batch.Arrange(_erased);
    }
}
