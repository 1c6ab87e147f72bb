using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>
/// Counts the parser's notes on new events, such as normalized fields and unrecognized values, in tables
/// <c>readings</c> and <c>unknown_words</c>. Most batches have no notes.
/// </summary>
static class ParserNoteStatements
{
    /// <summary>
    /// The maximum number of unknown enum values to store per project, day and partition. Queries apply the same limit
    /// per project and day.
    /// </summary>
    internal const string MaxWordsSql = "50";

    const long DayUs = 24 * 3600 * Rfc3339.MicrosecondsPerSecond;

    const string UpsertNotesSql = """
        INSERT INTO readings (log_id, bucket, tenant, project_id, code, field, events)
        SELECT $1, * FROM unnest($2::timestamptz[], $3::text[], $4::text[], $5::text[], $6::text[], $7::bigint[])
        ON CONFLICT (tenant, bucket, project_id, log_id, code, field) DO UPDATE SET events = readings.events + excluded.events
        """;

    const string UpsertWordsSql = $"""
        INSERT INTO unknown_words (log_id, day, tenant, project_id, field, word, events)
        SELECT @logId, w.day, w.tenant, w.project_id, w.field, w.word, w.events
        FROM unnest(@days::timestamptz[], @tenants::text[], @projectIds::text[], @fields::text[], @words::text[],
            @events::bigint[], @indexes::int[]) AS w (day, tenant, project_id, field, word, events, place)
        WHERE EXISTS (SELECT FROM unknown_words u WHERE (u.tenant, u.project_id, u.day, u.log_id, u.field, u.word)
            = (w.tenant, w.project_id, w.day, @logId, w.field, w.word))
            OR w.place + (SELECT count(*) FROM unknown_words u WHERE (u.tenant, u.project_id, u.day, u.log_id)
                = (w.tenant, w.project_id, w.day, @logId)) < {MaxWordsSql}
        ON CONFLICT (tenant, project_id, day, log_id, field, word) DO UPDATE SET events = unknown_words.events + excluded.events
        """;

    readonly record struct Key(long TimeUs, string Tenant, string ProjectId, string Field, string CodeOrWord);

    public static IEnumerable<NpgsqlBatchCommand> Upsert(Fence fence, List<EventRow> rows)
    {
        Dictionary<Key, long>? noteCounts = null,
            words = null;
        foreach (var row in rows)
        foreach (var note in row.Notes ?? [])
        {
            Count(
                noteCounts ??= [],
                new Key(
                    ActivityBuckets.FloorTo(row.ReceivedAtUs, ActivityBuckets.BucketUs),
                    row.Tenant,
                    row.ProjectId,
                    note.Field,
                    note.Code
                )
            );
            if (note.Code == NoteCodes.UnknownWord)
                Count(
                    words ??= [],
                    new Key(
                        ActivityBuckets.FloorTo(row.ReceivedAtUs, DayUs),
                        row.Tenant,
                        row.ProjectId,
                        note.Field,
                        note.Sent
                    )
                );
        }
        if (noteCounts is not null)
            yield return SqlCommands.BatchCommand(
                UpsertNotesSql,
                fence.LogId,
                SelectTimes(noteCounts),
                SelectStrings(noteCounts, k => k.Tenant),
                SelectStrings(noteCounts, k => k.ProjectId),
                SelectStrings(noteCounts, k => k.CodeOrWord),
                SelectStrings(noteCounts, k => k.Field),
                noteCounts.Values.ToArray()
            );
        if (words is not null)
            yield return NamedSqlCommands.BatchCommand(
                UpsertWordsSql,
                new
                {
                    fence.LogId,
                    days = SelectTimes(words),
                    tenants = SelectStrings(words, k => k.Tenant),
                    projectIds = SelectStrings(words, k => k.ProjectId),
                    fields = SelectStrings(words, k => k.Field),
                    words = SelectStrings(words, k => k.CodeOrWord),
                    events = words.Values.ToArray(),
                    indexes = GetIndexesWithinDay(words.Keys),
                }
            );
    }

    static void Count(Dictionary<Key, long> counts, Key key) => counts[key] = counts.GetValueOrDefault(key) + 1;

    static DateTime[] SelectTimes(Dictionary<Key, long> counts) =>
        [.. counts.Keys.Select(k => UnixTime.FromUs(k.TimeUs))];

    static string[] SelectStrings(Dictionary<Key, long> counts, Func<Key, string> selector) =>
        [.. counts.Keys.Select(selector)];

    /// <summary>Returns each word's zero-based index among the words of the same project and day.</summary>
    static int[] GetIndexesWithinDay(IEnumerable<Key> words)
    {
        var seen = new Dictionary<(long, string, string), int>();
        return
        [
            .. words
                .Select(w => (w.TimeUs, w.Tenant, w.ProjectId))
                .Select(day => (seen[day] = seen.GetValueOrDefault(day) + 1) - 1),
        ];
    }
}
