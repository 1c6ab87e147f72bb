using System.Collections.Concurrent;
using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Telemetry;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Verification;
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
    GroupOffsets offsets,
    PartitionVerifier verifier,
    PointWriter points,
    PointFields fields,
    ConcurrentStack<PointBatch> idleBatches,
    EventsPostgresState postgres,
    ParseGuard parseGuard,
    TrafficRuleMonitor rules,
    TimeProvider clock
) : IPartitionProcessor
{
    ConsumerPartition? _consumerPartition;
    EventRecordReader? _reader;
    IReadOnlySet<long> _poisonOffsets = new HashSet<long>();
    IReadOnlyList<EventRule> _trafficRules = [];
    readonly Tombstones _tombstones = new();
    readonly List<(int Index, string Tenant, Guid EventId, DateTime LoggedAt)> _maybeErased = [];
    readonly List<(int Index, EventCopy Copy)> _maybeUndone = [];
    readonly List<(int Index, (string, Guid, long?) Copy)> _maybeSuperseded = [];
    readonly HashSet<int> _erased = [];
    readonly List<DeadLetter> _deadLetters = [];
    readonly List<EventFault> _skipped = [];
    int _erasedCount,
        _limitedCount;

    /// <summary>The indexes of the records whose time must be looked up before their points are written.</summary>
    readonly List<int> _pendingTimeLookups = [];
    CorrectedTimes? _times;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier => verifier;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var (topicId, offset, end, lost) = await offsets.FindStartAsync(partition, source, verifier, cancellationToken);
        Counts += new PartitionCounts(LostOffsets: lost);
        _consumerPartition = new ConsumerPartition(
            Roles.EventsInflux,
            partition.Topic,
            topicId,
            partition.Partition.Value
        );
        _reader = new EventRecordReader(topic, topicId, clock);
        _times = new CorrectedTimes(postgres, clock, _consumerPartition, offset);
        _poisonOffsets = await postgres.ReadPoisonOffsetsAsync(
            _consumerPartition,
            (offset, end),
            parseGuard.IsSuspected(partition),
            clock,
            cancellationToken
        );
        return offset;
    }

    public async Task<long> ProcessAsync(RecordBatch records, CancellationToken cancellationToken)
    {
        var batch = idleBatches.TryPop(out var idle) ? idle : fields.CreateBatch();
        await WriteAsync(records, batch, cancellationToken);
        // A failed batch isn't reused, so an abandoned request can never send another partition's lines.
        batch.Reset([]);
        idleBatches.Push(batch);
        return records.Next;
    }

    async Task WriteAsync(RecordBatch records, PointBatch batch, CancellationToken cancellationToken)
    {
        using var trace = StartTrace(records);
        await verifier.VerifyAsync(records, cancellationToken);
        // If an erasure starts after this refresh, it waits for one write timeout before deleting, so it also deletes
        // the points of the next write.
        if (await postgres.RefreshTombstonesAsync(_tombstones, cancellationToken))
            await _times!.RefreshAsync(cancellationToken);
        await parseGuard.RunAsync(_consumerPartition!.ToString(), () => BuildPoints(records, batch), cancellationToken);
        if (_pendingTimeLookups.Count > 0)
        {
            await _times!.LookUpPendingAsync(records.From, cancellationToken);
            await parseGuard.RunAsync(
                _consumerPartition!.ToString(),
                () => BuildPendingPoints(records, batch),
                cancellationToken
            );
        }
        if (await fields.AdmitAsync(batch.Fields, cancellationToken))
        {
            await WriteAsync(records, batch, cancellationToken);
            return;
        }
        foreach (var (i, range) in (await FilterAndGroupAsync(batch, cancellationToken)).Index())
        {
            // This write may start long after the refresh above, and an erasure waits for only one write timeout. So
            // restart the batch if the tombstones have changed. Points that are written twice overwrite themselves.
            if (
                (i > 0 || _pendingTimeLookups.Count + batch.Fields.Requests.Count > 0)
                && await postgres.RefreshTombstonesAsync(_tombstones, cancellationToken)
            )
            {
                await _times!.RefreshAsync(cancellationToken);
                await WriteAsync(records, batch, cancellationToken);
                return;
            }
            await points.WriteAsync(
                _consumerPartition!,
                batch,
                range,
                counts => Counts += counts,
                cancellationToken,
                ThrowIfTombstonesChangedAsync
            );
        }
        foreach (var deadLetter in _deadLetters)
        {
            await points.WriteDeadLetterAsync(_consumerPartition!, deadLetter, cancellationToken);
            Counts += new PartitionCounts(DeadLetters: 1);
        }
        OnWritten(records);
    }

    public Activity? StartTrace(RecordBatch records) =>
        MessageTraces.Process(
            _consumerPartition!.ToTraceSource(records.Records.Count),
            records.Records.GetTraceParents()
        );

    /// <summary>Builds the points of a round's batch.</summary>
    /// <returns>
    /// One range per tenant. Null if the batch needs steps of its own: reading new tombstones, looking up times,
    /// admitting fields or storing dead letters.
    /// </returns>
    public async Task<IReadOnlyList<PointRange>?> TryBuildAsync(
        RecordBatch records,
        PointBatch batch,
        long tombstoneVersion,
        CancellationToken cancellationToken
    )
    {
        if (tombstoneVersion != _tombstones.Version)
            return null;
        await parseGuard.RunAsync(_consumerPartition!.ToString(), () => BuildPoints(records, batch), cancellationToken);
        return _pendingTimeLookups.Count + _deadLetters.Count + batch.Fields.Requests.Count > 0
            ? null
            : await FilterAndGroupAsync(batch, cancellationToken);
    }

    async Task ThrowIfTombstonesChangedAsync(CancellationToken cancellationToken)
    {
        if (await postgres.RefreshTombstonesAsync(_tombstones, cancellationToken))
            throw new FencedException(
                $"events were erased or undone while a batch of {_consumerPartition} was being written in parts; the batch will be retried"
            );
    }

    /// <summary>Counts what was left out. It runs last, so that a retried batch isn't counted twice.</summary>
    public void OnWritten(RecordBatch records)
    {
        _skipped.ForEach(points.CountSkipped);
        points.CountLimited(_limitedCount);
        for (var i = 0; i < _erasedCount; i++)
            points.CountErased();
        var untrusted = topic.TrustHeaders ? 0 : records.Records.Count(_reader!.HasUntrustedHeader);
        Counts += new PartitionCounts(UntrustedHeaders: untrusted);
        points.CountUntrustedHeaders(topic.Name, untrusted);
    }

    int BuildPoints(RecordBatch records, PointBatch batch)
    {
        batch.Reset(records.Records);
        _trafficRules = rules.Events;
        _skipped.Clear();
        _erasedCount = 0;
        _deadLetters.Clear();
        _maybeErased.Clear();
        _maybeUndone.Clear();
        _maybeSuperseded.Clear();
        _erased.Clear();
        _pendingTimeLookups.Clear();
        _times!.BeginBatch();
        for (var index = 0; index < records.Records.Count; index++)
            BuildPoint(records.GetInPlace(index), index, batch);
        return batch.Count;
    }

    int BuildPendingPoints(RecordBatch records, PointBatch batch)
    {
        foreach (var index in _pendingTimeLookups)
            BuildPoint(records.GetInPlace(index), index, batch);
        return _pendingTimeLookups.Count;
    }

    /// <summary>
    /// Parses a record and adds its point. An invalid record is skipped, because events-postgres stores its dead
    /// letter. If building the point throws, this consumer stores the dead letter.
    /// </summary>
    void BuildPoint(in QueuedRecord record, int index, PointBatch batch)
    {
        if (_poisonOffsets.Contains(record.Offset))
        {
            _skipped.Add(new EventFault(FaultReason.KilledProcessor));
            return;
        }
        var isParsed = false;
        try
        {
            var fault = _reader!.Read(record);
            isParsed = true;
            if (fault.Exists)
                _skipped.Add(fault);
            else if (!_reader.Parsed.Type.IsAggregated())
                return;
            else if (IsBlockedByRule())
                _skipped.Add(new EventFault(FaultReason.SwitchedOff));
            else if (!_times!.TryResolve(_reader))
                _pendingTimeLookups.Add(index);
            else if (!_tombstones.Any)
                Add(index, record.Offset, batch);
            else
                AddUnlessErased(index, record.Offset, batch);
        }
        catch (Exception e)
        {
            parseGuard.ReportException(
                record.ToConsumeResult().TopicPartitionOffset,
                e,
                _reader!.Origin.RedrivenFrom is not null
            );
            if (isParsed)
                _deadLetters.Add(
                    PostgresBatchBuilder.CreateDeadLetter(
                        record.ToConsumeResult(),
                        new EventFault(FaultReason.ProcessorFailed),
                        _reader!.Origin,
                        e.ToString(),
                        "sending",
                        "fatal"
                    )
                );
            else
                _skipped.Add(new EventFault(FaultReason.ProcessorFailed));
        }
    }

    bool IsBlockedByRule() =>
        _trafficRules.Count > 0
        && TrafficRuleFilter.FindBlockingRule(
            _trafficRules,
            EventRowFactory.ReadAttributes(
                _reader!.Parsed,
                _reader.Bytes,
                _reader.Origin.EventId,
                _reader.Origin.Tenant,
                _reader.Origin.Tool
            )
        )
            is not null;

    void Add(int index, long offset, PointBatch batch)
    {
        batch.Add(index, _reader!);
        var (id, receivedUs) = (_reader!.Origin.EventId, _reader.Origin.ReceivedAtUs);
        if (_tombstones.MayBeUndone(id, receivedUs))
            _maybeUndone.Add((batch.Count - 1, new(_reader.Origin.Tenant, id, UnixTime.FromUs(receivedUs))));
        var (isMapped, occurredUs) = (
            _reader.Origin is { IsMapped: true, RedrivenFrom: null },
            _reader.Origin.OccurredAtUs
        );
        if (isMapped || occurredUs >= _tombstones.RepairedTimes.FromUs && occurredUs < _tombstones.RepairedTimes.ToUs)
            _maybeSuperseded.Add((batch.Count - 1, (_reader.Origin.Tenant, id, isMapped ? offset : null)));
    }

    void AddUnlessErased(int index, long offset, PointBatch batch)
    {
        var value = _reader!.Bytes;
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(_reader.Parsed.UserId, _reader.Parsed.Text(value), scratch, out var user);
        var (origin, userId) = (_reader.Origin, System.Text.Encoding.UTF8.GetString(user));
        if (_tombstones.Covers(origin.Tenant, userId, origin.ReceivedAtUs, origin.OccurredAtUs))
        {
            _erasedCount++;
            return;
        }
        Add(index, offset, batch);
        if (_tombstones.Contains(origin.Tenant, userId))
            _maybeErased.Add((batch.Count - 1, origin.Tenant, origin.EventId, UnixTime.FromUs(origin.LoggedAtUs)));
    }

    /// <summary>
    /// Removes the points of erased, undone and superseded events, and groups the rest by tenant. If an erased user's
    /// event arrives after the tombstone, only a lookup of its id shows whether it is new or was sent again.
    /// </summary>
    /// <returns>One range of points for each tenant's bucket.</returns>
    async Task<IReadOnlyList<PointRange>> FilterAndGroupAsync(PointBatch batch, CancellationToken cancellationToken)
    {
        foreach (var tenant in _maybeErased.GroupBy(s => s.Tenant))
        {
            var erased = await postgres.FindErasedAsync(
                tenant.Key,
                [.. tenant.Select(t => (t.EventId, t.LoggedAt))],
                cancellationToken
            );
            _erased.UnionWith(tenant.Where(t => erased.Contains(t.EventId)).Select(t => t.Index));
        }
        if (_maybeUndone.Count > 0)
            foreach (var i in await postgres.FindUndoneAsync(_maybeUndone.ConvertAll(m => m.Copy), cancellationToken))
                _erased.Add(_maybeUndone[i].Index);
        _erasedCount += _erased.Count;
        if (_maybeSuperseded.Count > 0)
            foreach (
                var i in await postgres.FindSupersededAsync(_maybeSuperseded.ConvertAll(m => m.Copy), cancellationToken)
            )
                _erased.Add(_maybeSuperseded[i].Index);
        _limitedCount = batch.Fields.LimitedTenants.Count;
        fields.LogLimited(batch.Fields);
        return batch.GroupByTenant(_erased);
    }
}
