using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>
/// Counts the parser's notes on new events, such as normalized fields and unrecognized values, in tables
/// <c>readings</c> and <c>unknown_words</c>. Most batches have no notes.
/// </summary>
static class ReadingStatements
{
    /// <summary>
    /// The most unknown words that are stored per project, day and partition. Queries apply the same limit per project
    /// and day.
    /// </summary>
    internal const string WordsMaxText = "50";

    const long DayUs = 24 * 3600 * Rfc3339.MicrosecondsPerSecond;

    const string AddReadings = """
        INSERT INTO readings (log_id, bucket, tenant, project_id, code, field, events)
        SELECT $1, * FROM unnest($2::timestamptz[], $3::text[], $4::text[], $5::text[], $6::text[], $7::bigint[])
        ON CONFLICT (tenant, bucket, project_id, log_id, code, field) DO UPDATE SET events = readings.events + excluded.events
        """;

    const string AddWords = $"""
        INSERT INTO unknown_words (log_id, day, tenant, project_id, field, word, events)
        SELECT $1, w.day, w.tenant, w.project_id, w.field, w.word, w.events
        FROM unnest($2::timestamptz[], $3::text[], $4::text[], $5::text[], $6::text[], $7::bigint[], $8::int[]) AS w (day, tenant, project_id, field, word, events, place)
        WHERE EXISTS (SELECT FROM unknown_words u WHERE (u.tenant, u.project_id, u.day, u.log_id, u.field, u.word) = (w.tenant, w.project_id, w.day, $1, w.field, w.word))
            OR w.place + (SELECT count(*) FROM unknown_words u WHERE (u.tenant, u.project_id, u.day, u.log_id) = (w.tenant, w.project_id, w.day, $1)) < {WordsMaxText}
        ON CONFLICT (tenant, project_id, day, log_id, field, word) DO UPDATE SET events = unknown_words.events + excluded.events
        """;

    readonly record struct Key(long TimeUs, string Tenant, string ProjectId, string Field, string What);

    public static IEnumerable<NpgsqlBatchCommand> Add(Fence fence, List<EventRow> rows)
    {
        Dictionary<Key, long>? readings = null,
            words = null;
        foreach (var row in rows)
        foreach (var note in row.Notes ?? [])
        {
            Count(
                readings ??= [],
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
        if (readings is not null)
            yield return SqlCommands.InBatch(
                AddReadings,
                fence.LogId,
                Times(readings),
                Texts(readings, k => k.Tenant),
                Texts(readings, k => k.ProjectId),
                Texts(readings, k => k.What),
                Texts(readings, k => k.Field),
                readings.Values.ToArray()
            );
        if (words is not null)
            yield return SqlCommands.InBatch(
                AddWords,
                fence.LogId,
                Times(words),
                Texts(words, k => k.Tenant),
                Texts(words, k => k.ProjectId),
                Texts(words, k => k.Field),
                Texts(words, k => k.What),
                words.Values.ToArray(),
                Places(words.Keys)
            );
    }

    static void Count(Dictionary<Key, long> counts, Key key) => counts[key] = counts.GetValueOrDefault(key) + 1;

    static DateTime[] Times(Dictionary<Key, long> counts) =>
        [.. counts.Keys.Select(k => EventStatements.Time(k.TimeUs))];

    static string[] Texts(Dictionary<Key, long> counts, Func<Key, string> text) => [.. counts.Keys.Select(text)];

    /// <summary>Returns each word's zero-based index among the words of the same project and day.</summary>
    static int[] Places(IEnumerable<Key> words)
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
