using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Turns events into blocks.</summary>
sealed partial class BlockBuilder(NpgsqlConnection session, Tombstones tombstones)
{
    const int PresizedColumnsMax = 20;

    static readonly string[] Attributes = ["user_id", "project_id", "tool", "version", "task_id", "session_id"];

    readonly FieldReader _reader = new(tombstones);
    readonly bool _isUtf8 = IsUtf8(session);

    public List<Block> Build(List<EventRow> rows)
    {
        Dictionary<BlockKey, List<EventRow>> groups = [];
        foreach (var row in rows)
            if (row.Data is { Name: var name })
            {
                var key = new BlockKey(row.Tenant, row.Type, MakeStorable(name), BlockKey.GetWeekUs(row.LoggedAtUs));
                (CollectionsMarshal.GetValueRefOrAddDefault(groups, key, out _) ??= []).Add(row);
            }
        List<Block> blocks = [];
        foreach (var (key, group) in groups)
        {
            var places = group.ConvertAll(row => new EventPlace(
                row.OccurredAtUs,
                row.ReceivedAtUs,
                row.LogId,
                row.Offset
            ));
            CollectionsMarshal.AsSpan(places).Sort(CollectionsMarshal.AsSpan(group));
            for (var start = 0; start < group.Count; start += blocks[^1].Places.Count)
            {
                var (count, columns) = ReadColumns(CollectionsMarshal.AsSpan(group)[start..]);
                blocks.Add(new(key, places.GetRange(start, count), columns));
            }
        }
        return blocks;
    }

    /// <summary>Reads events until a block is full.</summary>
    (int Count, Dictionary<string, List<FieldValue>> Columns) ReadColumns(ReadOnlySpan<EventRow> rows)
    {
        Dictionary<string, List<FieldValue>> columns = [],
            fields = [];
        var attributes = new List<FieldValue>?[Attributes.Length];
        var (count, size, expected) = (0, 0, Math.Min(rows.Length, Block.EventsMax));
        for (; count < rows.Length && Block.GetWeight(count, size) < Block.EventsMax; count++)
        {
            var row = rows[count];
            ReadOnlySpan<string?> texts =
            [
                row.UserId,
                row.ProjectId,
                row.Tool,
                MakeStorable(row.Data!.Version),
                MakeStorable(row.AnnotationTaskId),
                MakeStorable(row.Data.SessionId),
            ];
            for (var i = 0; i < texts.Length; i++)
                if (texts[i] is { } text)
                    Add(attributes[i] ??= GetColumn(Attributes[i]), FieldValue.Of(text, count));
            if (!_reader.Read(row))
                Add(GetColumn(Block.CutKey), new(JsonTokenType.True, double.NaN, null, count));
            foreach (var (name, value) in _reader.Fields)
            {
                ref var column = ref CollectionsMarshal.GetValueRefOrAddDefault(fields, name, out _);
                column ??= GetColumn(Block.FieldPrefix + MakeStorable(name));
                Add(column, value with { Text = MakeStorable(value.Text), Position = count });
            }
        }
        return (count, columns);

        List<FieldValue> GetColumn(string key)
        {
            size += Block.GetSize(key);
            // Most events have the keys of the first one.
            var capacity = count == 0 && columns.Count < PresizedColumnsMax ? expected : 1;
            return CollectionsMarshal.GetValueRefOrAddDefault(columns, key, out _) ??= new(capacity);
        }

        void Add(List<FieldValue> column, FieldValue value)
        {
            size += Block.GetSize(value);
            column.Add(value);
        }
    }

    [return: NotNullIfNotNull(nameof(text))]
    string? MakeStorable(string? text) => _isUtf8 || text is null ? text : ToAscii(text);

    public static bool IsUtf8(NpgsqlConnection session) =>
        session.PostgresParameters.GetValueOrDefault("server_encoding") is null or "UTF8";

    /// <summary>A database in another encoding could reject the text, which would make the event a dead letter.</summary>
    public static string ToAscii(string text) => NonAscii().Replace(text, match => Uri.EscapeDataString(match.Value));

    [GeneratedRegex(@"\P{IsBasicLatin}+")]
    private static partial Regex NonAscii();
}
