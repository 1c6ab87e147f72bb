using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Rows;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>Writes a batch's new named events to table <c>named_events</c>.</summary>
/// <remarks>
/// <para>
/// The table is narrow, so that a query reads few pages. In SQL prototypes on two cores, a p95 per day and sensor over
/// a million events among ten million others took 0.83 s. It took 2.3 s with the same columns and a partial index on
/// <c>events</c>, 1.05 s with one ordinary <c>jsonb</c> column instead of a separate <c>numbers</c>, and 1.4 s without
/// the four parallel branches of the query.
/// </para>
/// <para>
/// The index has the 15-minute bucket instead of the exact time, because PostgreSQL stores equal keys once. An index by
/// user would slow down every write, so an erasure deletes by the keys of the events, and then scans for the rest.
/// Column <c>shape</c> is a hash of the fields' names and kinds, so listing the fields opens only one row per shape.
/// </para>
/// <para>
/// Custom events and interactions are separate partitions, so a query of one reads no pages of the other. There are no
/// weekly partitions: retention deletes the rows after it has dropped their week of <c>events</c>, and PostgreSQL
/// reuses the space. Texts of interactions are stored and hidden by the query, so showing them needs no replay.
/// </para>
/// </remarks>
sealed partial class NamedEventTable(Tombstones tombstones, bool isUtf8) : IDisposable
{
    static readonly RowLayout Layout = new(
        "named_events",
        """
        bucket timestamptz, occurred_at timestamptz, received_at timestamptz, logged_at timestamptz, "offset" bigint,
        log_id integer, event_type smallint, tenant text, name text, user_id text, project_id text, tool text,
        shape bigint, numbers jsonb, texts jsonb, has_all_fields boolean, version text, task_id text, session_id text
        """
    );

    readonly FieldReader _reader = new();
    readonly ArrayBufferWriter<byte> _bytes = new();
    readonly Utf8JsonWriter _json = new(Stream.Null);

    public static async Task WriteAsync(
        BatchStatements statements,
        Tombstones tombstones,
        List<EventRow> rows,
        CancellationToken cancellationToken
    )
    {
        if (rows.FindAll(row => row.Named is not null) is not [_, ..] named)
            return;
        using var table = new NamedEventTable(
            tombstones,
            statements.Session.PostgresParameters.GetValueOrDefault("server_encoding") is null or "UTF8"
        );
        await statements.InsertOrCopyAsync(Layout, named, table.WriteRow, cancellationToken);
    }

    public void Dispose() => _json.Dispose();

    void WriteRow(RowBuffer buffer, EventRow row)
    {
        var hasAllFields = _reader.Read(row.Named!);
        var fields = _reader.Fields;
        if (row.IsRedacted)
            fields.Remove(DataField.Assignee.Name());
        if (tombstones.MayCover(row))
            foreach (var (name, value) in fields)
                if (tombstones.Hides(row, name, value))
                    fields.Remove(name);
        buffer.WriteTimestamp(ActivityBuckets.GetBucketStart(row.OccurredAtUs));
        buffer.WriteTimestamp(row.OccurredAtUs);
        buffer.WriteTimestamp(row.ReceivedAtUs);
        buffer.WriteTimestamp(row.LoggedAtUs);
        buffer.WriteBigInt(row.Offset);
        buffer.WriteInt(row.LogId);
        buffer.WriteSmallInt((short)row.Type);
        buffer.WriteText(row.Tenant);
        buffer.WriteText(MakeStorable(row.Named!.Name));
        buffer.WriteText(row.UserId);
        buffer.WriteText(row.ProjectId);
        buffer.WriteText(row.Tool);
        buffer.WriteBigInt(HashShape(fields));
        WriteFields(buffer, fields, areNumbers: true);
        WriteFields(buffer, fields, areNumbers: false);
        buffer.WriteBoolean(hasAllFields);
        buffer.WriteText(MakeStorable(row.Named.Version));
        buffer.WriteText(MakeStorable(row.AnnotationTaskId));
        buffer.WriteText(MakeStorable(row.Named.SessionId));
    }

    /// <summary>Writes numbers as strings, which PostgreSQL converts faster, and objects and arrays as null.</summary>
    void WriteFields(RowBuffer buffer, Dictionary<string, FieldValue> fields, bool areNumbers)
    {
        _bytes.ResetWrittenCount();
        _json.Reset(_bytes);
        _json.WriteStartObject();
        foreach (var (name, (kind, text, _)) in fields)
        {
            if ((kind == JsonTokenType.Number) != areNumbers)
                continue;
            if (kind is JsonTokenType.True or JsonTokenType.False)
                _json.WriteBoolean(MakeStorable(name), kind == JsonTokenType.True);
            else
                _json.WriteString(MakeStorable(name), MakeStorable(text));
        }
        _json.WriteEndObject();
        _json.Flush();
        buffer.WriteJsonb(_bytes.WrittenSpan);
    }

    /// <summary>The FNV-1a hash of the fields' names and kinds. A kind is a control character, so it ends its name.</summary>
    static long HashShape(Dictionary<string, FieldValue> fields)
    {
        const ulong Prime = 0x100000001b3;
        var hash = 0xcbf29ce484222325;
        foreach (var (name, (kind, _, _)) in fields)
        {
            foreach (var character in name)
                hash = (hash ^ character) * Prime;
            hash = (hash ^ (byte)(kind == JsonTokenType.False ? JsonTokenType.True : kind)) * Prime;
        }
        return (long)hash;
    }

    /// <summary>A database in another encoding could reject the text, which would make the event a dead letter.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    string? MakeStorable(string? text) =>
        isUtf8 || text is null ? text : NonAscii().Replace(text, match => Uri.EscapeDataString(match.Value));

    [GeneratedRegex(@"\P{IsBasicLatin}+")]
    private static partial Regex NonAscii();
}
