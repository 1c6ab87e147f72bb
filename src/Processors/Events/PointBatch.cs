using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>
/// The points of one batch, in InfluxDB's line protocol. A point refers to its record by index, and the record is
/// parsed again only if InfluxDB rejects the point. Keeping each record's objects during a write would make the garbage
/// collector move all of them.
/// </summary>
sealed class PointBatch
{
    LineProtocol _lines = new(),
        _arranged = new();

    /// <summary>
    /// A scratch buffer for the current line, so that a failure can't leave a partial line in the batch.
    /// </summary>
    readonly LineProtocol _line = new();
    List<(int End, int RecordIndex, EventOrigin Origin)> _points = [];
    IReadOnlyList<ConsumeResult<byte[], byte[]>> _records = [];

    public int Count => _points.Count;

    /// <summary>Empties the batch and sets the records that its next points refer to.</summary>
    public void Reset(IReadOnlyList<ConsumeResult<byte[], byte[]>> records)
    {
        _records = records;
        _lines.Clear();
        _points.Clear();
    }

    public void Add(int recordIndex, EventRecord read) => Add(recordIndex, read.Bytes, read.Parsed, read.Origin);

    /// <param name="value">The event's bytes, without the record's envelopes.</param>
    public void Add(int recordIndex, ReadOnlySpan<byte> value, in ParsedEvent parsed, in EventOrigin origin)
    {
        Write(value, parsed, origin, contractOnly: false);
        _lines.Raw(_line.Bytes.Span);
        _points.Add((_lines.Length, recordIndex, origin));
    }

    void Write(ReadOnlySpan<byte> value, in ParsedEvent parsed, in EventOrigin origin, bool contractOnly)
    {
        var tool = origin.Tool is { } text ? System.Text.Encoding.UTF8.GetBytes(text) : default;
        long? corrected = origin.OccurredAtUs - parsed.TimestampUs is var by and not 0 ? by : null;
        _line.Clear();
        EventPoint.Write(
            _line,
            parsed,
            parsed.Text(value),
            new EventPoint.Context(origin.EventId, tool, corrected),
            contractOnly
        );
        _line.Raw("\n"u8);
    }

    /// <summary>
    /// Returns a point's line without its custom fields. The memory is valid until the next line is written.
    /// </summary>
    public ReadOnlyMemory<byte> Reduced(int index)
    {
        var (record, origin) = (_records[_points[index].RecordIndex], _points[index].Origin);
        var parsed = default(ParsedEvent);
        var value = RecordParser.Parse(record.Message.Value, EventRecord.HeadersOf(record), ref parsed).Event;
        Write(value, parsed, origin, contractOnly: true);
        return _line.Bytes;
    }

    public ReadOnlyMemory<byte> Lines(PointStretch stretch) =>
        _lines.Bytes[BeginOf(stretch.First)..BeginOf(stretch.Last)];

    int BeginOf(int index) => index == 0 ? 0 : _points[index - 1].End;

    /// <summary>
    /// Removes the excluded points and groups the rest by tenant. The <c>default</c> tenant comes first, so that its
    /// points never wait for another bucket.
    /// </summary>
    /// <returns>One range for each tenant.</returns>
    public IReadOnlyList<PointStretch> Arrange(IReadOnlySet<int> without)
    {
        if (_points.Count == 0)
            return [];
        var tenant = _points[0].Origin.Tenant;
        if (without.Count == 0 && _points.TrueForAll(p => p.Origin.Tenant == tenant))
            return [new(tenant, 0, _points.Count)];
        var stretches = new List<PointStretch>();
        var points = new List<(int, int, EventOrigin)>(_points.Count);
        _arranged.Clear();
        foreach (
            var group in Enumerable
                .Range(0, _points.Count)
                .Where(i => !without.Contains(i))
                .GroupBy(i => _points[i].Origin.Tenant)
                .OrderBy(g => g.Key != Topics.DefaultTenant)
        )
        {
            var first = points.Count;
            foreach (var i in group)
            {
                _arranged.Raw(_lines.Bytes.Span[BeginOf(i)..BeginOf(i + 1)]);
                points.Add((_arranged.Length, _points[i].RecordIndex, _points[i].Origin));
            }
            stretches.Add(new(group.Key, first, points.Count));
        }
        (_lines, _arranged, _points) = (_arranged, _lines, points);
        return stretches;
    }

    /// <summary>Returns the redrive headers of the range's points that came from dead letters.</summary>
    public IReadOnlyList<RedriveHeader> Redriven(PointStretch stretch)
    {
        var headers = new List<RedriveHeader>();
        for (var i = stretch.First; i < stretch.Last; i++)
            if (_points[i].Origin.Redriven is { } header)
                headers.Add(header);
        return headers;
    }

    public DeadLetter DeadLetter(int index, string message)
    {
        var (record, origin) = (_records[_points[index].RecordIndex], _points[index].Origin);
        return PostgresBatchBuilder.DeadLetter(
            record,
            new EventFault(FaultReason.InfluxRefused),
            origin,
            message,
            stage: "sending"
        );
    }
}
