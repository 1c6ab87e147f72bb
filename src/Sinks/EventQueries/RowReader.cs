using System.Buffers;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.EventQueries;

/// <summary>One stored event.</summary>
/// <param name="Data">A JSON object with the fields that can be queried, and the arrays.</param>
sealed record QueriedEvent(
    Guid EventId,
    DateTime OccurredAt,
    string EventType,
    string UserId,
    string ProjectId,
    string? Tool,
    string? Version,
    string? TaskId,
    string? SessionId,
    byte[] Data
);

/// <param name="Next">The position after which the next page starts, or null if this is the last page.</param>
/// <param name="HiddenKeys">The hidden fields that the rows lack.</param>
sealed record EventPage(List<QueriedEvent> Rows, EventPosition? Next, SortedSet<string> HiddenKeys);

/// <summary>Reads a page of single events from <c>events</c>, without hidden texts and erased ids.</summary>
sealed class RowReader : IDisposable
{
    const int PageBytesMax = 4_000_000,
        EventsPerStatementMax = 1000;

    readonly BlockScan _scan;
    readonly Tombstones _tombstones = new();
    readonly FieldReader _fields;
    readonly ArrayBufferWriter<byte> _bytes = new();
    readonly Utf8JsonWriter _json;
    readonly ErasedIds _erasedIds;
    readonly SortedSet<string> _hiddenKeys = new(StringComparer.Ordinal);

    public RowReader(BlockScan scan)
    {
        (_scan, _fields, _json) = (scan, new(_tombstones), new(_bytes));
        _erasedIds = new(_json, _tombstones.Hides);
    }

    public async Task<EventPage> ReadAsync(
        EventOrder? order,
        EventPosition? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var found = await new RowScan(_scan, order, after, limit + 1).FindAsync(cancellationToken);
        await _tombstones.RefreshAsync(_scan.Session, cancellationToken);
        var select = $"""
            SELECT {StoredEvents.MetadataColumns}, e.value, e.header, w.n
            FROM unnest($2::int[], $3::bigint[], $4::timestamptz[]) WITH ORDINALITY AS w (log_id, position, week, n),
                LATERAL (SELECT * FROM {_scan.Access.Revision}.unpacked_events
                    WHERE log_id = w.log_id AND "offset" = w.position AND tenant = $1
                        AND logged_at >= w.week AND logged_at < w.week + interval '168 hours' OFFSET 0) AS e
            """;
        var (rows, bytes, done) = (new List<QueriedEvent>(), 0L, 0);
        // A statement's rows are all transferred, even if the page is full. So statements grow while events are small.
        for (
            var (size, largest) = (8, 1);
            done < Math.Min(limit, found.Count);
            size = Math.Min(8 * size, Math.Min(EventsPerStatementMax, 1 + (PageBytesMax / largest)))
        )
        {
            var chunk = found.Take(limit).Skip(done).Take(size).ToArray();
            await using var command = _scan.Session.Command(
                select,
                _scan.Query.Scope.Tenant,
                Array.ConvertAll(chunk, e => e.Place.LogId),
                Array.ConvertAll(chunk, e => e.Place.Offset),
                Array.ConvertAll(chunk, e => e.Block.Week)
            );
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            // An erasure or retention can have removed an event whose block isn't replaced yet.
            while (await reader.ReadAsync(cancellationToken))
            {
                var index = (int)reader.GetInt64(13) - 1;
                if (StoredEvents.ReadWithData(reader) is not { } row)
                    continue;
                largest = Math.Max(largest, row.Value.Count);
                rows.Add(ToRow(row, chunk[index].Block));
                if ((bytes += rows[^1].Data.Length) >= PageBytesMax)
                    return ToPage(done + index + 1);
            }
            done += chunk.Length;
        }
        return ToPage(done);

        EventPage ToPage(int count) =>
            new(
                rows,
                count < found.Count
                    ? new(found[count - 1].Place, found[count - 1].Number, found[count - 1].Text)
                    : null,
                _hiddenKeys
            );
    }

    QueriedEvent ToRow(EventRow row, ListedBlock block)
    {
        _fields.Read(row);
        _bytes.ResetWrittenCount();
        _json.Reset();
        _json.WriteStartObject();
        if (block.NameKey is { } nameKey)
            _json.WriteString(nameKey[Block.FieldPrefix.Length..], row.Data!.Name);
        foreach (var (name, value) in _fields.Fields)
        {
            if (value.Kind == JsonTokenType.StartObject)
                continue;
            var array = value.Kind == JsonTokenType.StartArray ? ReadArray(row, value) : default;
            var key = Block.FieldPrefix + name;
            if (
                (value.Kind == JsonTokenType.String || MayHoldText(array, row, name))
                && _scan.Access.IsHidden(row.Type, key)
            )
            {
                _hiddenKeys.Add(key);
                continue;
            }
            _json.WritePropertyName(name);
            if (value.Kind == JsonTokenType.StartArray)
                _erasedIds.Copy(array, row, name);
            else
                value.Write(_json);
        }
        _json.WriteEndObject();
        _json.Flush();
        return new(
            row.EventId,
            UnixTime.FromUs(row.OccurredAtUs),
            row.Type.Name(),
            _scan.Access.GetPerson(row.UserId),
            row.ProjectId,
            row.Tool,
            row.Data!.Version,
            row.AnnotationTaskId,
            row.Data.SessionId,
            _bytes.WrittenSpan.ToArray()
        );
    }

    static JsonElement ReadArray(EventRow row, FieldValue value)
    {
        var reader = new Utf8JsonReader(row.Data!.Json.AsSpan(value.Position), EventParser.ReaderOptions);
        return JsonElement.ParseValue(ref reader);
    }

    /// <summary>In a work event, a person's id counts as a text even if it is a number.</summary>
    static bool MayHoldText(JsonElement value, EventRow row, string path) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().Any(item => MayHoldText(item, row, path)),
            JsonValueKind.Object => value.EnumerateObject().Any(field => MayHoldText(field.Value, row, field.Name)),
            JsonValueKind.Number => row.Data!.Name == "" && PersonFields.HoldsId(path),
            var kind => kind == JsonValueKind.String,
        };

    public void Dispose() => _json.Dispose();
}
