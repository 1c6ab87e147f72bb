using Confluent.Kafka;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>
/// The points of one batch, in InfluxDB's line protocol. A point refers to its record by index, and the record is
/// parsed again only if InfluxDB rejects the point. Keeping each record's objects during a write would make the garbage
/// collector move all of them.
/// </summary>
sealed class PointBatch(FieldFilter fields)
{
    LineProtocol _lines = new(),
        _groupedLines = new();

    /// <summary>A scratch buffer, so that a failure can't leave a partial line in the batch.</summary>
    readonly LineProtocol _line = new();
    List<(int End, int RecordIndex, EventOrigin Origin)> _points = [];
    IReadOnlyList<ConsumeResult<byte[], byte[]>> _records = [];

    public int Count => _points.Count;

    public FieldFilter Fields => fields;

    /// <summary>Empties the batch and sets the records that its next points refer to.</summary>
    public void Reset(IReadOnlyList<ConsumeResult<byte[], byte[]>> records)
    {
        _records = records;
        _lines.Clear();
        _points.Clear();
        fields.Clear();
    }

    public void Add(int recordIndex, EventRecordReader reader) =>
        Add(recordIndex, reader.Bytes, reader.Parsed, reader.Origin);

    /// <param name="value">The event's bytes, without the record's envelopes.</param>
    public void Add(int recordIndex, ReadOnlySpan<byte> value, in ParsedEvent parsed, in EventOrigin origin)
    {
        fields.BeginPoint(origin.Tenant);
        WriteLine(value, parsed, origin, omitCustomFields: false);
        fields.EndPoint(origin.Tenant);
        _lines.WriteRaw(_line.Bytes.Span);
        _points.Add((_lines.Length, recordIndex, origin));
    }

    void WriteLine(ReadOnlySpan<byte> value, in ParsedEvent parsed, in EventOrigin origin, bool omitCustomFields)
    {
        var tool = origin.Tool is { } text ? System.Text.Encoding.UTF8.GetBytes(text) : default;
        long? correctionUs = origin.OccurredAtUs - parsed.TimestampUs is var differenceUs and not 0
            ? differenceUs
            : null;
        _line.Clear();
        EventPoint.Write(
            _line,
            parsed,
            parsed.Text(value),
            new EventPoint.Context(origin.EventId, tool, correctionUs),
            omitCustomFields,
            fields
        );
        _line.WriteRaw("\n"u8);
    }

    /// <summary>Returns a point's line without custom fields, valid until the next line is written.</summary>
    public ReadOnlyMemory<byte> GetLineWithoutCustomFields(int index)
    {
        var (record, origin) = (_records[_points[index].RecordIndex], _points[index].Origin);
        var parsed = default(ParsedEvent);
        var value = RecordParser.Parse(record.Message.Value, EventRecordReader.GetHeaders(record), ref parsed).Event;
        WriteLine(value, parsed, origin, omitCustomFields: true);
        return _line.Bytes;
    }

    public ReadOnlyMemory<byte> GetLines(PointRange range) =>
        _lines.Bytes[GetLineStart(range.Start)..GetLineStart(range.End)];

    int GetLineStart(int index) => index == 0 ? 0 : _points[index - 1].End;

    /// <summary>
    /// Removes the excluded points and groups the rest by tenant. The <c>default</c> tenant comes first, so that its
    /// points never wait for another bucket.
    /// </summary>
    /// <returns>One range for each tenant.</returns>
    public IReadOnlyList<PointRange> GroupByTenant(IReadOnlySet<int> excluded)
    {
        if (_points.Count == 0)
            return [];
        var tenant = _points[0].Origin.Tenant;
        if (excluded.Count == 0 && _points.TrueForAll(p => p.Origin.Tenant == tenant))
            return [new(tenant, 0, _points.Count)];
        var ranges = new List<PointRange>();
        var points = new List<(int, int, EventOrigin)>(_points.Count);
        _groupedLines.Clear();
        foreach (
            var group in Enumerable
                .Range(0, _points.Count)
                .Where(i => !excluded.Contains(i))
                .GroupBy(i => _points[i].Origin.Tenant)
                .OrderBy(g => g.Key != Topics.DefaultTenant)
        )
        {
            var first = points.Count;
            foreach (var i in group)
            {
                _groupedLines.WriteRaw(_lines.Bytes.Span[GetLineStart(i)..GetLineStart(i + 1)]);
                points.Add((_groupedLines.Length, _points[i].RecordIndex, _points[i].Origin));
            }
            ranges.Add(new(group.Key, first, points.Count));
        }
        (_lines, _groupedLines, _points) = (_groupedLines, _lines, points);
        return ranges;
    }

    /// <summary>Returns the redrive headers of the range's points that came from dead letters.</summary>
    public IReadOnlyList<RedriveHeader> GetRedriveHeaders(PointRange range)
    {
        var headers = new List<RedriveHeader>();
        for (var i = range.Start; i < range.End; i++)
            if (_points[i].Origin.RedrivenFrom is { } header)
                headers.Add(header);
        return headers;
    }

    public DeadLetter CreateDeadLetter(int index, string message)
    {
        var (record, origin) = (_records[_points[index].RecordIndex], _points[index].Origin);
        return PostgresBatchBuilder.CreateDeadLetter(
            record,
            new EventFault(FaultReason.InfluxRefused),
            origin,
            message,
            stage: "sending"
        );
    }
}
