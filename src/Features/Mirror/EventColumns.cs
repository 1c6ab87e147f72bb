using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using Pipeline.Contracts;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Packing;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Mirror;

/// <summary>Turns a stored event into a row of a mirror: normalized, and without the ids of erased people.</summary>
sealed class EventColumns : IDisposable
{
    /// <summary>What <see cref="Add"/> expects of the table <c>events</c>.</summary>
    public const string Sql = """
        "offset", event_id, event_type, occurred_at, user_id, project_id, task_id, tool, received_at, logged_at, grown_us,
        header, value, packed
        """;

    /// <summary>The event's id is a text, because Spark 3 can't read Parquet's UUID type.</summary>
    public static readonly PageColumn[] All =
    [
        new("event_id"),
        new("event_type"),
        new("timestamp", CellKind.Time),
        new("user_id"),
        new("project_id"),
        new("tool"),
        new("version"),
        new("received_at", CellKind.Time),
        new("logged_at", CellKind.Time),
        new("task_id"),
        new("session_id"),
        new("data", CellKind.Json),
        new("metadata", CellKind.Json),
    ];

    /// <summary>JSON without these has no field with a person's id. An escape can spell any name.</summary>
    static readonly byte[][] IdFieldSigns = [.. PersonFields.InEvents.Ids, @"\u"u8.ToArray()];

    static readonly Utf8Decoder Decode = Encoding.UTF8.GetString;

    readonly ArrayBufferWriter<byte> _unpacked = new(),
        _cleaned = new();
    readonly Utf8JsonWriter _json;
    readonly ErasedIds _erasedIds;
    readonly Func<long, bool> _mayHideAnyText;
    readonly IngestHeader.Parser _headers = new();
    byte[] _column = new byte[EventPacker.BufferBytes];
    ParsedEvent _parsed;

    /// <param name="hides">Whether a field has an erased id.</param>
    /// <param name="mayHideAnyText">For a time of receipt: whether other fields than those for ids can have one.</param>
    public EventColumns(Func<EventRow, string, FieldValue, bool> hides, Func<long, bool> mayHideAnyText)
    {
        _json = new(_cleaned, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        (_erasedIds, _mayHideAnyText) = (new(_json, hides), mayHideAnyText);
    }

    /// <summary>Adds the reader's current row to a page with the columns <see cref="All"/>.</summary>
    /// <returns>The event's offset, and its size.</returns>
    public (long Offset, int Bytes) Add(NpgsqlDataReader reader, string tenant, ColumnPage page)
    {
        string? GetText(int column) => reader.IsDBNull(column) ? null : reader.GetString(column);
        var (offset, id, type, time) = (
            reader.GetInt64(0),
            reader.GetGuid(1),
            (EventType)reader.GetInt16(2),
            reader.GetDateTime(3)
        );
        var columns = new PackedColumns(
            id,
            type,
            time.ToUnixUs(),
            reader.GetString(4),
            reader.GetString(5),
            GetText(6),
            GetText(7)
        );
        var (receivedAt, loggedAt) = (reader.GetDateTime(8), reader.GetDateTime(9));
        var context = new EventContext(
            offset,
            id,
            columns.OccurredAtUs,
            receivedAt.ToUnixUs(),
            loggedAt.ToUnixUs(),
            tenant,
            null,
            default
        )
        {
            IncreaseUs = reader.IsDBNull(10) ? null : reader.GetInt64(10),
        };
        var version =
            !reader.IsDBNull(11) && _headers.TryParse(ReadBytes(reader, 11), out var header) ? header!.Version : null;
        Span<byte> idText = stackalloc byte[36];
        id.TryFormat(idText, out _);
        page.AddUtf8(idText).Add(type.Name()).Add(time).Add(columns.UserId).Add(columns.ProjectId);
        page.Add(columns.Tool).Add(version).Add(receivedAt).Add(loggedAt);
        var value = reader.IsDBNull(12) ? Unpack(ReadBytes(reader, 13), columns) : ReadBytes(reader, 12);
        // An earlier release may have stored an event that this one rejects. Its ids can't be searched.
        if (EventParser.Parse(value, ref _parsed).Exists)
            page.Add(null).Add(null).Add(null).Add(null);
        else
            AddContents(value, context, page);
        return (offset, value.Count);
    }

    ArraySegment<byte> ReadBytes(NpgsqlDataReader reader, int column)
    {
        var length = (int)reader.GetBytes(column, 0, null, 0, 0);
        if (_column.Length < length)
            _column = new byte[2 * length];
        reader.GetBytes(column, 0, _column, 0, length);
        return new(_column, 0, length);
    }

    ArraySegment<byte> Unpack(ReadOnlySpan<byte> packed, in PackedColumns columns)
    {
        _unpacked.ResetWrittenCount();
        EventPacker.Unpack(packed, columns, _unpacked);
        MemoryMarshal.TryGetArray(_unpacked.WrittenMemory, out var value);
        return value;
    }

    /// <summary>Most objects need no change, and keep their text. Only the others need an <see cref="EventRow"/>.</summary>
    void AddContents(ArraySegment<byte> value, in EventContext context, ColumnPage page)
    {
        var text = _parsed.Text(value);
        page.Add(TaskReference.ReadTaskId(_parsed, text, Decode)).Add(EventRowFactory.ReadSessionId(_parsed, text));
        var data = _parsed.DataObject.Raw(text);
        var metadata =
            _parsed.Metadata.Kind == JsonTokenType.StartObject ? GetObject(text[_parsed.Metadata.Start..]) : [];
        var replacesDuration = EventRowFactory.MayChangeDuration(_parsed, context);
        var row =
            replacesDuration || _mayHideAnyText(context.ReceivedAtUs) || NeedsCleaning(data) || NeedsCleaning(metadata)
                ? EventRowFactory.Create(_parsed, value, context, Decode)
                : null;
        page.AddUtf8(row is null ? data : Clean(data, row, replacesDuration));
        if (metadata.IsEmpty)
            page.Add(null);
        else
            page.AddUtf8(row is null ? metadata : Clean(metadata, row, replacesDuration: false));
    }

    static ReadOnlySpan<byte> GetObject(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text, EventParser.ReaderOptions);
        reader.Read();
        reader.Skip();
        return text[..(int)reader.BytesConsumed];
    }

    /// <summary>A line break would end a line of NDJSON.</summary>
    static bool NeedsCleaning(ReadOnlySpan<byte> json)
    {
        foreach (var sign in IdFieldSigns)
            if (json.IndexOf(sign) >= 0)
                return true;
        return json.ContainsAny("\r\n"u8);
    }

    ReadOnlySpan<byte> Clean(ReadOnlySpan<byte> json, EventRow row, bool replacesDuration)
    {
        _cleaned.ResetWrittenCount();
        _json.Reset();
        _json.WriteStartObject();
        foreach (var field in JsonElement.Parse(json).EnumerateObject())
            if (!replacesDuration || !field.NameEquals(DataField.Duration.Name()))
                _erasedIds.Copy(field, row, isNested: false);
            else if (!double.IsNaN(row.DurationMs))
                _json.WriteNumber(field.Name, row.DurationMs);
        _json.WriteEndObject();
        _json.Flush();
        return _cleaned.WrittenSpan;
    }

    public void Dispose() => _json.Dispose();
}
