using Npgsql;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Adds to table <c>task_marks</c> when events began, and when they changed objects. Adding an event twice changes
/// nothing.
/// </summary>
static class TaskMarkRows
{
    const int SlotUs = ActiveTime.SlotSeconds * 1_000_000;

    /// <summary>The arrays are sent as text, because the rows of a two-dimensional array must be equally long.</summary>
    static readonly string Add = $"""
        INSERT INTO task_marks AS m (tenant, project_id, task_id, user_id, bucket, begun, changed)
        SELECT tenant, project_id, task_id, user_id, bucket, begun::int[], changed::int[]
        FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::timestamptz[], $6::text[], $7::text[])
            AS e (tenant, project_id, task_id, user_id, bucket, begun, changed)
        ON CONFLICT (tenant, user_id, project_id, bucket, task_id) DO UPDATE SET
            begun = ARRAY(SELECT max(us) FROM unnest(m.begun || excluded.begun) AS us GROUP BY us / {SlotUs} ORDER BY 1),
            changed = ARRAY(SELECT DISTINCT us FROM unnest(m.changed || excluded.changed) AS us ORDER BY 1)
        """;

    readonly record struct Key(AnnotationTaskKey Task, string UserId, long BucketUs);

    /// <summary>Times in microseconds from the start of the bucket.</summary>
    sealed record Marks(List<int> Begun, List<int> Changed);

    public static async Task AddAsync(
        NpgsqlConnection session,
        IEnumerable<FollowedEvent> events,
        CancellationToken cancellationToken
    )
    {
        var rows = new Dictionary<Key, Marks>();
        foreach (var e in events)
        {
            if (e.BegunUs is { } begunUs)
                MarksAt(rows, e, begunUs).Begun.Add(WithinBucket(begunUs));
            if (e.IsChange)
                MarksAt(rows, e, e.OccurredAtUs).Changed.Add(WithinBucket(e.OccurredAtUs));
        }
        if (rows.Count == 0)
            return;
        await session
            .Command(
                Add,
                [
                    .. TaskStepRows.Keys(rows.Keys.Select(k => k.Task)),
                    TaskStepRows.Texts(rows.Keys.Select(k => k.UserId)),
                    TaskStepRows.Times(rows.Keys.Select(k => k.BucketUs)),
                    TaskStepRows.Texts(rows.Values.Select(m => LastOfEach(m.Begun, SlotUs))),
                    TaskStepRows.Texts(rows.Values.Select(m => LastOfEach(m.Changed, 1))),
                ]
            )
            .RunAsync(cancellationToken);
    }

    static Marks MarksAt(Dictionary<Key, Marks> rows, FollowedEvent e, long us)
    {
        var key = new Key(e.Task, e.UserId, ActivityBuckets.BucketOf(us));
        return rows.TryGetValue(key, out var marks) ? marks : rows[key] = new Marks([], []);
    }

    static int WithinBucket(long us) => (int)(us - ActivityBuckets.BucketOf(us));

    /// <returns>An array literal with the last time in each period, in ascending order.</returns>
    static string LastOfEach(List<int> times, int periodUs)
    {
        times.Sort();
        var last = times.Where((us, i) => i == times.Count - 1 || us / periodUs != times[i + 1] / periodUs);
        return $"{{{string.Join(',', last)}}}";
    }
}
